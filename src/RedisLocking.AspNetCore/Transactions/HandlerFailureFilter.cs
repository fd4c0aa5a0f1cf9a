using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Filters;

namespace RedisLocking.AspNetCore.Transactions;

/// <summary>
/// Records that a controller action, a page handler, or a filter around one has thrown. An exception filter might respond with a redirect or 200, but the
/// partial work must not be committed.
/// </summary>
internal sealed class HandlerFailureFilter : IAsyncActionFilter, IAsyncPageFilter, IExceptionFilter, IOrderedFilter
{
    public static readonly HandlerFailureFilter Instance = new();

    public int Order => int.MaxValue;

    /// <summary>Returns true if a failure was recorded for the request, and removes that record.</summary>
    public static bool TryConsumeFailure(HttpContext context) => context.Items.Remove(Instance);

    // This method isn't async, because an async method discards the AsyncLocal values that the action sets for its result.
    public Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next) => RecordOutcomeAsync(context.HttpContext, next());

    public Task OnPageHandlerSelectionAsync(PageHandlerSelectedContext context) => Task.CompletedTask;

    public async Task OnPageHandlerExecutionAsync(PageHandlerExecutingContext context, PageHandlerExecutionDelegate next)
    {
        var executed = await next().ConfigureAwait(false);
        Record(context.HttpContext, executed.Exception);
    }

    public void OnException(ExceptionContext context) => Record(context.HttpContext, context.Exception);

    private static async Task RecordOutcomeAsync(HttpContext context, Task<ActionExecutedContext> action)
    {
        var executed = await action.ConfigureAwait(false);
        Record(context, executed.Exception);
    }

    private static void Record(HttpContext context, Exception? failure)
    {
        if (failure is not null)
            context.Items[Instance] = failure;
    }
}
