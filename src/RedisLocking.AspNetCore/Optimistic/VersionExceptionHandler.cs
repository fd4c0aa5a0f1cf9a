using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.Core.Logging;
using RedisLocking.Optimistic;

namespace RedisLocking.AspNetCore.Optimistic;

/// <summary>Converts versioned store exceptions from any endpoint to HTTP responses. A response never contains the current value.</summary>
internal sealed class VersionExceptionHandler(OutageLog outageLog, ILogger<VersionExceptionHandler> logger) : IExceptionHandler
{
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        switch (exception)
        {
            case UnreadableIfMatchException unreadable:
                await VersionResponses.WriteInvalidHeaderAsync(httpContext, unreadable.Message).ConfigureAwait(false);
                return true;

            case VersionConflictException conflict when httpContext.Request.Headers.IfMatch.Count > 0 || ETags.IsCreateOnly(httpContext.Request):
                await VersionResponses.WriteStaleVersionAsync(httpContext, conflict).ConfigureAwait(false);
                return true;

            case VersionConflictException or StmConflictException:
                await VersionResponses.WriteConflictAsync(httpContext).ConfigureAwait(false);
                return true;

            case StoreUnavailableException:
                outageLog.For(logger, exception).VersionedStoreUnavailable(exception);
                await VersionResponses.WriteUnavailableAsync(httpContext).ConfigureAwait(false);
                return true;

            default:
                return false;
        }
    }
}
