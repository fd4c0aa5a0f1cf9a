using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>
/// Answers the exceptions of locks from the whole application in the same way as the middleware: in <c>UseExceptionHandler</c>, on the
/// developer's page, and around an application that has neither.
/// </summary>
/// <remarks>It never catches further in, because a middleware that commits must see that the request has failed.</remarks>
internal sealed class LockExceptionHandler(LockRejections rejections, ILogger<LockExceptionHandler> logger)
    : IExceptionHandler, IDeveloperPageExceptionFilter, IStartupFilter
{
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        if (rejections.Find(exception, httpContext) is not { } rejection)
            return false;

        if (rejection.Reason is LockRejectionReason.Unavailable)
            logger.EndedUnavailable(exception);
        await rejections.AnswerAsync(httpContext, rejection).ConfigureAwait(false);
        return true;
    }

    public async Task HandleExceptionAsync(ErrorContext errorContext, Func<ErrorContext, Task> next)
    {
        if (!await TryHandleAsync(errorContext.HttpContext, errorContext.Exception, CancellationToken.None).ConfigureAwait(false))
            await next(errorContext).ConfigureAwait(false);
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(CatchAsync));

    private async Task CatchAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (Exception failure) when (!context.Response.HasStarted && rejections.Find(failure, context) is not null)
        {
            context.Response.Clear();
            await TryHandleAsync(context, failure, CancellationToken.None).ConfigureAwait(false);
        }
    }
}
