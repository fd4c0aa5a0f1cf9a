using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Filters;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.AspNetCore.Requests;
using RedisLocking.AspNetCore.Transactions;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Frameworks;

/// <summary>
/// The MVC filter that compares the lock names of an action or Razor Page with its arguments after model binding. If the arguments require a lock
/// that the request doesn't hold yet, the filter acquires it.
/// </summary>
internal sealed class ActionArgumentsFilter(int order) : IAsyncActionFilter, IAsyncPageFilter, IOrderedFilter
{
    // MVC sorts the filters that have the order int.MaxValue by scope. These scopes produce the following sequence: the Last instance of this filter,
    // ConflictFormFilter, HandlerStartFilter.
    private static readonly int LastCheckScope = FilterScope.Last - 2;
    private static readonly int ConflictFormScope = FilterScope.Last - 1;

    // The first instance ensures that the application's filters run under the correct lock. The last one detects arguments that they change.
    private static readonly ActionArgumentsFilter First = new(int.MinValue);
    private static readonly ActionArgumentsFilter Last = new(int.MaxValue);

    public int Order => order;

    /// <summary>Adds all MVC filters that the endpoint's attributes require. Filters with the same order are sorted by scope.</summary>
    public static Endpoint AddTo(Endpoint endpoint)
    {
        if (EffectiveLock.Find(endpoint.Metadata) is { } locked)
        {
            endpoint.AddFilter(First, FilterScope.First);
            endpoint.AddFilter(Last, LastCheckScope);
            endpoint.AddFilter(AmbientStateFilter.Instance, FilterScope.First);
            AppliedRequestLimitFilter.AddTo(endpoint);
            if (locked.ShowConflictInForm)
                endpoint.AddFilter(ConflictFormFilter.Instance, ConflictFormScope);
        }

        if (IdempotentEndpoints.FindEffectiveAttribute(endpoint.Metadata) is not null)
        {
            endpoint.AddFilter(HandlerStartFilter.Instance);
            endpoint.AddFilter(BufferedUploadFeature.Filter);
            AppliedRequestLimitFilter.AddTo(endpoint);
        }

        if (endpoint.IsFenced())
            endpoint.AddFilter(HandlerFailureFilter.Instance);
        return endpoint.With(run: null, new ArgumentCheckMetadata());
    }

    // This method isn't async, because an async method discards the AsyncLocal values that later filters and the action set for the result.
    public Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next)
    {
        var arguments = new BoundArguments
        {
            ByName = context.ActionArguments,
            Owner = context.Controller,
            ModelState = context.ModelState,
            IsAfterFilters = this == Last,
        };
        var check = LockedRequest.CheckAsync(context.HttpContext, arguments);
        if (check.IsCompletedSuccessfully)
            return ContinueAsync(check.Result, context, next);

        var ambientState = AmbientStateFilter.AddSlot();
        return AwaitAndContinueAsync(check, ambientState, context, next);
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
            IsAfterFilters = this == Last,
        };
        var rejection = await LockedRequest.CheckAsync(context.HttpContext, arguments).ConfigureAwait(false);
        if (rejection is null)
            await next().ConfigureAwait(false);
        else if (LockedRequest.FromContext(context.HttpContext)!.EndpointLock.Locked.ShowConflictInForm)
            await rejection.ExecuteAsync(context.HttpContext, page: async _ => await next().ConfigureAwait(false)).ConfigureAwait(false);
        else
            context.Result = rejection;
    }

    private static Task ContinueAsync(RejectionResult? rejection, ActionExecutingContext context, ActionExecutionDelegate next)
    {
        if (rejection is null)
            return next();

        context.Result = rejection;
        return Task.CompletedTask;
    }

    private static async Task AwaitAndContinueAsync(
        ValueTask<RejectionResult?> check, AmbientStateFilter.Slot ambientState, ActionExecutingContext context, ActionExecutionDelegate next)
    {
        var rejection = await check.ConfigureAwait(false);
        // The synchronous part of the later filters and the action has run when ContinueAsync returns, so capture its AsyncLocal values then.
        var action = ContinueAsync(rejection, context, next);
        ambientState.Captured = ExecutionContext.Capture();
        await action.ConfigureAwait(false);
    }
}
