using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.AspNetCore.Problems;

namespace RedisLocking.AspNetCore.Fencing;

/// <summary>Writes the responses to requests that are rejected because of their fencing token. No response reveals the expected token.</summary>
internal static class FencingResponses
{
    // ASP.NET Core has no default problem type for status code 428.
    private const string PreconditionRequiredType = "https://tools.ietf.org/html/rfc6585#section-3";

    public static Task WriteStaleTokenAsync(HttpContext context) => WriteProblemAsync(
        context, StatusCodes.Status412PreconditionFailed, "The fencing token is stale",
        "A request with a higher fencing token has already been received. The sender of this request no longer holds the lock.",
        GrpcStatusCode.FailedPrecondition);

    public static Task WriteMissingTokenAsync(HttpContext context) => WriteProblemAsync(
        context, StatusCodes.Status428PreconditionRequired, "A fencing token is required",
        $"Send the lock's fencing token in the {FencingHeaders.Token} header.", GrpcStatusCode.FailedPrecondition, PreconditionRequiredType);

    public static Task WriteInvalidTokenAsync(HttpContext context) => WriteProblemAsync(
        context, StatusCodes.Status400BadRequest, "The fencing token is invalid",
        $"The {FencingHeaders.Token} header must be a single positive integer, and {FencingHeaders.Resource} can have at most one value.",
        GrpcStatusCode.InvalidArgument);

    private static Task WriteProblemAsync(HttpContext context, int statusCode, string title, string detail, GrpcStatusCode grpcStatus, string? type = null) =>
        ProblemResponse.WriteAsync(context, new ProblemDetails { Status = statusCode, Title = title, Detail = detail, Type = type }, grpcStatus);
}
