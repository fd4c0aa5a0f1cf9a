using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Filters;

namespace RedisLocking.AspNetCore.Transactions;

/// <summary>
/// Notes that the handler of a controller or a page, or a filter around it, has thrown. An exception filter may answer that with a
/// redirect or a 200, and the half of the work must not be committed then.
/// </summary>
internal sealed class HandlerFailure : IAsyncActionFilter, IAsyncPageFilter, IExceptionFilter, IOrderedFilter
{
    public static readonly HandlerFailure Filter = new();

    public int Order => int.MaxValue;

    public static bool HasHappened(HttpContext context) => context.Items.Remove(Filter);

    public async Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next) =>
        Note(context.HttpContext, (await next().ConfigureAwait(false)).Exception);

    public Task OnPageHandlerSelectionAsync(PageHandlerSelectedContext context) => Task.CompletedTask;

    public async Task OnPageHandlerExecutionAsync(PageHandlerExecutingContext context, PageHandlerExecutionDelegate next) =>
        Note(context.HttpContext, (await next().ConfigureAwait(false)).Exception);

    public void OnException(ExceptionContext context) => Note(context.HttpContext, context.Exception);

    private static void Note(HttpContext context, Exception? failure)
    {
        if (failure is not null)
            context.Items[Filter] = failure;
    }
}
