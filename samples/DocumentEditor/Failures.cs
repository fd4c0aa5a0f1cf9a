using Microsoft.AspNetCore.Http.HttpResults;
using Npgsql;
using RedisLocking;

namespace DocumentEditor;

/// <summary>Converts exceptions to responses: 410 for a lost lease, and 503 for an unavailable dependency.</summary>
/// <remarks>This is middleware because the library's exception handler, which returns 503 for a lost lease, runs before other handlers.</remarks>
public sealed class FailureMiddleware(RequestDelegate next, ILogger<FailureMiddleware> logger)
{
    public async Task InvokeAsync(HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        try
        {
            await next(context);
        }
        catch (Exception failure) when (!context.Response.HasStarted && GetProblem(failure) is { } problem)
        {
            logger.LogWarning(
                "{Method} {Path} failed with status {Status}: {Failure}", context.Request.Method, context.Request.Path, problem.StatusCode, failure.Message);
            await problem.ExecuteAsync(context);
        }
    }

    private static ProblemHttpResult? GetProblem(Exception failure) => failure switch
    {
        LockLostException => Problems.EditLost(), // The lease expired, or the database rejected its fencing token.
        LockUnavailableException or TimeoutException or NpgsqlException { IsTransient: true } => Problems.Unavailable(),
        _ => null,
    };
}
