using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.AspNetCore.Problems;

namespace RedisLocking.AspNetCore.Fencing;

/// <summary>Writes the responses to requests that are rejected because of their fencing token. No response reveals the expected token.</summary>
internal static class FencingAnswers
{
    // ASP.NET Core has no default problem type for status code 428.
    private const string PreconditionRequired = "https://tools.ietf.org/html/rfc6585#section-3";

    public static Task StaleAsync(HttpContext context) => AnswerAsync(
        context, StatusCodes.Status412PreconditionFailed, "The lock has gone to somebody else",
        "A request with a later fencing token has already arrived. The sender of this request no longer holds the lock.",
        GrpcStatusCode.FailedPrecondition);

    public static Task MissingAsync(HttpContext context) => AnswerAsync(
        context, StatusCodes.Status428PreconditionRequired, "A fencing token is required",
        $"Send the token of the lock in the header {FencingHeaders.Token}.", GrpcStatusCode.FailedPrecondition, PreconditionRequired);

    public static Task UnreadableAsync(HttpContext context) => AnswerAsync(
        context, StatusCodes.Status400BadRequest, "The fencing token cannot be read",
        $"The header {FencingHeaders.Token} must be one whole number of 1 or more, and {FencingHeaders.Resource} may have one value.",
        GrpcStatusCode.InvalidArgument);

    private static Task AnswerAsync(HttpContext context, int statusCode, string title, string detail, GrpcStatusCode grpcStatus, string? type = null) =>
        ProblemAnswer.WriteAsync(context, new ProblemDetails { Status = statusCode, Title = title, Detail = detail, Type = type }, grpcStatus);
}
