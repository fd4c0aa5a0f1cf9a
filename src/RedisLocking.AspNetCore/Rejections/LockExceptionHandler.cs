using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>Answers the exceptions of locks from the whole application in the same way as the middleware.</summary>
internal sealed class LockExceptionHandler(LockRejections rejections) : IExceptionHandler
{
    private static readonly TimeSpan UsualHint = new LockPolicy().RetryAfter;

    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        switch (exception)
        {
            case LockConflictException conflict:
                await rejections.ConflictAsync(httpContext, conflict.RetryAfter ?? UsualHint).ConfigureAwait(false);
                return true;

            // A handler that finds its lease lost has stopped before the important write, so the client may try again.
            case LockUnavailableException or LockLostException:
                await rejections.UnavailableAsync(httpContext, UsualHint).ConfigureAwait(false);
                return true;

            // From a MediatR request that an endpoint sent. The message names the placeholder and never contains the value.
            case LockTemplateValueException unusable:
                await rejections.InvalidAsync(httpContext, UnusableRequest.Of(unusable)!).ConfigureAwait(false);
                return true;

            default:
                return false;
        }
    }
}
