using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.AspNetCore.Problems;
using RedisLocking.Optimistic;

namespace RedisLocking.AspNetCore.Optimistic;

/// <summary>Writes the responses for version conflicts, invalid preconditions, and store outages.</summary>
internal static class VersionResponses
{
    // ASP.NET Core has no default problem type for status code 428.
    private const string PreconditionRequiredType = "https://tools.ietf.org/html/rfc6585#section-3";

    public static Task WriteMissingVersionAsync(HttpContext context) => WriteProblemAsync(
        context, StatusCodes.Status428PreconditionRequired, "A version is required",
        "Read the entry, and send its ETag in the If-Match header.", GrpcStatusCode.FailedPrecondition, PreconditionRequiredType);

    /// <summary>
    /// Returns 412. If the conflict concerns a single entry, the response includes its current version as an <c>ETag</c>, although the exception
    /// handler middleware removes that header.
    /// </summary>
    public static Task WriteStaleVersionAsync(HttpContext context, VersionConflictException conflict)
    {
        if (conflict is { Conflicts.Count: 1, Current: { } current })
            context.Response.GetTypedHeaders().ETag = ETags.FromVersion(current.Version);

        var (title, detail) = DescribeFailedPrecondition(context.Request);
        return WriteProblemAsync(context, StatusCodes.Status412PreconditionFailed, title, detail, GrpcStatusCode.FailedPrecondition);
    }

    public static Task WriteInvalidHeaderAsync(HttpContext context, string reason) =>
        WriteProblemAsync(context, StatusCodes.Status400BadRequest, "The If-Match header is invalid", reason, GrpcStatusCode.InvalidArgument);

    public static Task WriteConflictAsync(HttpContext context) => WriteProblemAsync(
        context, StatusCodes.Status409Conflict, "The entry has changed", "The entry was modified concurrently with this request. Try again.",
        GrpcStatusCode.Aborted);

    public static Task WriteUnavailableAsync(HttpContext context)
    {
        context.Response.Headers.RetryAfter = "1";
        return WriteProblemAsync(
            context, StatusCodes.Status503ServiceUnavailable, "The store is unavailable",
            "It is unknown whether this request was processed. Check this before you send it again.",
            GrpcStatusCode.Unavailable);
    }

    private static (string Title, string Detail) DescribeFailedPrecondition(HttpRequest request)
    {
        if (ETags.IsCreateOnly(request))
            return ("The entry already exists", "To replace the entry, read it, and send its ETag in the If-Match header.");
        if (ETags.HasForeignTag(request))
            return (ETags.ForeignTagTitle, ETags.ForeignTagDetail);

        return ("The entry has changed", "The entry was modified after it was read. Read it again.");
    }

    private static Task WriteProblemAsync(HttpContext context, int statusCode, string title, string detail, GrpcStatusCode grpcStatus, string? type = null) =>
        ProblemResponse.WriteAsync(context, new ProblemDetails { Status = statusCode, Title = title, Detail = detail, Type = type }, grpcStatus);
}
