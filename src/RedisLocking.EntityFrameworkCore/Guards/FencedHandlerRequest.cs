using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>Carries the transaction of a <c>[Fenced]</c> handler through the async flow, where <see cref="FencedHandlers"/> finds it.</summary>
internal sealed class FencedHandlerRequest(GuardedTransaction guarded) : RunningRequest(guarded.Context.GetType().Name)
{
    public GuardedTransaction? Guarded { get; private set; } = guarded;

    /// <summary>Drops the transaction, so that a task that the handler hasn't awaited doesn't keep the context alive.</summary>
    public void OnCompleted() => Guarded = null;
}
