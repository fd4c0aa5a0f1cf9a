using RedisLocking.Core.Locks.Flows;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>The part of the coordinator that lets its waiters take part in the search for deadlocks.</summary>
internal partial class LockCoordinator
{
    public FlowRules Rules => Host.Rules;

    IDeadlockSearch? ILocalQueue.Deadlocks => _kind.Deadlocks;

    int ILocalQueue.Permits => _kind.Permits;

    public void OnLongWait(Waiter waiter, ExecutionContext flow) => _kind.OnLongWait(waiter, flow);

    public BlockedWait? Describe(Waiter waiter)
    {
        lock (_stripe.Gate)
        {
            // A caller that only waits for a slow Redis may get the lock beside its holders.
            var isBlocked = _stage == Stage.Held || IsQueued;
            return isBlocked && waiter.IsIn_NeedsGate(this) ? new BlockedWait(_kind.Permits, _kind.ReaderId, waiter.Taken_NeedsGate()) : null;
        }
    }

    public void CountCycle() => Host.Metrics.Deadlocked(Kind);

    public void Abort(Waiter waiter, LockDeadlockException deadlock)
    {
        if (TryRemove(waiter))
            _kind.EndVictim(waiter, deadlock);
    }
}
