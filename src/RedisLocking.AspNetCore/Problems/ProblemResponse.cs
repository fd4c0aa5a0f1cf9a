using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace RedisLocking.AspNetCore.Problems;

/// <summary>Reports why a request was rejected, as a gRPC status, an HTML page, or problem details.</summary>
internal static class ProblemResponse
{
    /// <summary>Writes the whole response.</summary>
    /// <param name="context">The request.</param>
    /// <param name="problem">The problem. A missing title or type is derived from the status code.</param>
    /// <param name="grpcStatus">The status for a gRPC client.</param>
    public static Task WriteAsync(HttpContext context, ProblemDetails problem, GrpcStatusCode grpcStatus)
    {
        // Creating the result also fills in the problem's missing title and type, which the other formats need too.
        var problemResult = TypedResults.Problem(problem);
        if (GrpcResponse.IsGrpcRequest(context.Request))
        {
            GrpcResponse.Write(context, grpcStatus, problem.Detail ?? problem.Title ?? "");
            return Task.CompletedTask;
        }

        if (ProblemPage.PrefersHtml(context.Request))
            return ProblemPage.WriteAsync(context, problem);

        if (ProblemJson.GetFallbackMetadata(context) is { } fallbackMetadata)
            return TypedResults.Json(problem, fallbackMetadata, "application/problem+json", problem.Status).ExecuteAsync(context);

        // The problem details go through the application's IProblemDetailsService, if there is one.
        return problemResult.ExecuteAsync(context);
    }
}
