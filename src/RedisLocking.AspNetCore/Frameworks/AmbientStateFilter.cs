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

    // The slot is itself an ambient value, so it reaches the result only if the values that it represents would. For example, an enclosing async
    // filter discards both.
    private static readonly AsyncLocal<Slot?> CurrentSlot = new();

    public int Order => int.MinValue;

    /// <summary>Adds a slot for the values that the later filters and the action will set. The caller must not be an async method.</summary>
    public static Slot AddSlot()
    {
        var slot = new Slot();
        CurrentSlot.Value = slot;
        return slot;
    }

    public void OnResultExecuting(ResultExecutingContext context)
    {
        // If the request waited twice, the values in the first slot include the second slot.
        while (CurrentSlot.Value is { Captured: { } captured } slot)
        {
            slot.Captured = null;
            ExecutionContext.Restore(captured);
        }
    }

    public void OnResultExecuted(ResultExecutedContext context)
    {
        // The values are discarded when the locked request completes.
    }

    internal sealed class Slot
    {
        public ExecutionContext? Captured { get; set; }
    }
}
