using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Filters;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Requests;
using RedisLocking.AspNetCore.Transactions;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Frameworks;

/// <summary>Shows a locked request the arguments of its action or page.</summary>
internal sealed class ActionArguments(int order) : IAsyncActionFilter, IAsyncPageFilter, IOrderedFilter
{
    // The application's filters run under the right lock, and may change the arguments again.
    private static readonly ActionArguments First = new(int.MinValue);
    private static readonly ActionArguments Last = new(int.MaxValue);

    public int Order => order;

    /// <summary>Adds all filters that the attributes of the endpoint need. Among those of one order, the scope decides.</summary>
    public static Endpoint Show(Endpoint endpoint)
    {
        if (EffectiveLock.Of(endpoint.Metadata) is { } locked)
        {
            endpoint.AddFilter(First, FilterScope.First);
            endpoint.AddFilter(Last, FilterScope.Last - 2);
            if (locked.ShowConflictInForm)
                endpoint.AddFilter(RefusedForms.Filter, FilterScope.Last - 1);
        }

        if (IdempotentEndpoints.Effective(endpoint.Metadata) is not null)
            endpoint.AddFilter(HandlerStart.Filter);
        if (FencedEndpoints.Includes(endpoint))
            endpoint.AddFilter(HandlerFailure.Filter);
        return endpoint.With(run: null, new ShowsArguments());
    }

    public async Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next)
    {
        var arguments = new BoundArguments { ByName = context.ActionArguments, Owner = context.Controller, ModelState = context.ModelState };
        if (await LockedRequest.CheckAsync(context.HttpContext, arguments).ConfigureAwait(false) is { } refusal)
            context.Result = refusal;
        else
            await next().ConfigureAwait(false);
    }

    public Task OnPageHandlerSelectionAsync(PageHandlerSelectedContext context) => Task.CompletedTask;

    public async Task OnPageHandlerExecutionAsync(PageHandlerExecutingContext context, PageHandlerExecutionDelegate next)
    {
        var arguments = new BoundArguments
        {
            ByName = context.HandlerArguments,
            Owner = context.HandlerInstance,
            PageHandler = context.HandlerMethod,
            ModelState = context.ModelState,
        };
        if (await LockedRequest.CheckAsync(context.HttpContext, arguments).ConfigureAwait(false) is not { } refusal)
            await next().ConfigureAwait(false);
        else if (LockedRequest.Of(context.HttpContext)!.Lock.Locked.ShowConflictInForm)
            await refusal.ExecuteAsync(context.HttpContext, page: async _ => await next().ConfigureAwait(false)).ConfigureAwait(false);
        else
            context.Result = refusal;
    }
}
