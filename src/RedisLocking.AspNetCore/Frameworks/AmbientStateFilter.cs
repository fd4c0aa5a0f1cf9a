using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Filters;

namespace RedisLocking.AspNetCore.Frameworks;

/// <summary>Passes the culture and other <see cref="AsyncLocal{T}"/> values from an action and its filters to the result.</summary>
/// <remarks>
/// In MVC, the result sees the values that a synchronous filter or action has set. They would be lost if <see cref="ActionArgumentsFilter"/>
/// has to wait for a lock after model binding, because it then calls them from an async method.
/// </remarks>
internal sealed class AmbientStateFilter : IAlwaysRunResultFilter, IOrderedFilter
{
    public static readonly AmbientStateFilter Instance = new();

    public int Order => int.MinValue;

    /// <summary>Saves the values for the result. The innermost filter completes first and has the latest values, so the first call takes precedence.</summary>
    public static void Save(HttpContext context, ExecutionContext? state)
    {
        if (state is not null && context.Features.Get<CapturedState>() is null)
            context.Features.Set(new CapturedState(state));
    }

    public void OnResultExecuting(ResultExecutingContext context)
    {
        if (context.HttpContext.Features.Get<CapturedState>() is not { } captured)
            return;

        context.HttpContext.Features.Set<CapturedState>(null);
        ExecutionContext.Restore(captured.Context);
    }

    public void OnResultExecuted(ResultExecutedContext context)
    {
        // The values are discarded when the locked request completes.
    }

    private sealed record CapturedState(ExecutionContext Context);
}
