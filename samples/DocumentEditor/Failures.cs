using Microsoft.AspNetCore.Http.HttpResults;
using Npgsql;
using RedisLocking;

namespace DocumentEditor;

/// <summary>Finds the answer to what endpoints leave to it: a lease that has ended is 410, and what does not answer is 503.</summary>
/// <remarks>It is a middleware because the library's exception handler, which answers a lost lease with 503, comes before all others.</remarks>
public sealed class FailureMiddleware(RequestDelegate next, ILogger<FailureMiddleware> logger)
{
    public async Task InvokeAsync(HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        try
        {
            await next(context);
        }
        catch (Exception failure) when (!context.Response.HasStarted && ProblemOf(failure) is { } problem)
        {
            logger.LogWarning(
                "{Method} {Path} is answered with {Status}: {Failure}", context.Request.Method, context.Request.Path, problem.StatusCode, failure.Message);
            await problem.ExecuteAsync(context);
        }
    }

    private static ProblemHttpResult? ProblemOf(Exception failure) => failure switch
    {
        LockLostException => Problems.EditHasEnded(), // Found by its handle, or by the database: it refused the token.
        LockUnavailableException or TimeoutException or NpgsqlException { IsTransient: true } => Problems.Unavailable(),
        _ => null,
    };
}
