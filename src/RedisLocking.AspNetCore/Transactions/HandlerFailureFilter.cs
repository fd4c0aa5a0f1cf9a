using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Filters;

namespace RedisLocking.AspNetCore.Transactions;

/// <summary>
/// Records that a controller action, a page handler, or a filter around one has thrown. An exception filter might respond with a redirect or 200, but the
/// partial work must not be committed. The filter also records an invalid model state, with which a handler shows its form again instead of saving.
/// </summary>
internal sealed class HandlerFailureFilter : IAsyncActionFilter, IAsyncPageFilter, IExceptionFilter, IOrderedFilter
{
    public static readonly HandlerFailureFilter Instance = new();

    private static readonly object InvalidModelStateKey = new();

    public int Order => int.MaxValue;

    /// <summary>Returns true if a failure was recorded for the request, and removes that record.</summary>
    public static bool TryConsumeFailure(HttpContext context) => context.Items.Remove(Instance);

    /// <summary>Determines whether the model state had errors when the handler returned.</summary>
    public static bool HasInvalidModelState(HttpContext context) => context.Items.ContainsKey(InvalidModelStateKey);

    // This method isn't async, because an async method discards the AsyncLocal values that the action sets for its result.
    public Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next) => RecordOutcomeAsync(next());

    public Task OnPageHandlerSelectionAsync(PageHandlerSelectedContext context) => Task.CompletedTask;

    public async Task OnPageHandlerExecutionAsync(PageHandlerExecutingContext context, PageHandlerExecutionDelegate next)
    {
        var executed = await next().ConfigureAwait(false);
        Record(executed, executed.Exception);
    }

    public void OnException(ExceptionContext context) => Record(context, context.Exception);

    private static async Task RecordOutcomeAsync(Task<ActionExecutedContext> action)
    {
        var executed = await action.ConfigureAwait(false);
        Record(executed, executed.Exception);
    }

    private static void Record(FilterContext context, Exception? failure)
    {
        if (failure is not null)
            context.HttpContext.Items[Instance] = failure;
        if (context.ModelState.ErrorCount > 0)
            context.HttpContext.Items[InvalidModelStateKey] = null;
    }
}
