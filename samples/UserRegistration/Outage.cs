using Microsoft.AspNetCore.Diagnostics;
using Npgsql;
using StackExchange.Redis;

namespace UserRegistration;

/// <summary>Identifies transient failures of the user store or the points service, after which a request can be retried.</summary>
public static class Outage
{
    public static bool IsTransientFailure(Exception failure) => failure
        is RedisException or TimeoutException or NpgsqlException { IsTransient: true } // the users' store
        or HttpRequestException or TaskCanceledException { InnerException: TimeoutException }; // the points service
}

/// <summary>Returns 503 when a dependency is unavailable.</summary>
public sealed class OutageHandler(ILogger<OutageHandler> logger) : IExceptionHandler
{
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(httpContext);
        if (!Outage.IsTransientFailure(exception))
            return false;

        logger.LogWarning(exception, "{Method} {Path} failed with status 503", httpContext.Request.Method, httpContext.Request.Path);
        httpContext.Response.Headers.RetryAfter = "1";
        await Problems.Unavailable().ExecuteAsync(httpContext);
        return true;
    }
}
