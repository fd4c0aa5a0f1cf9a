using RedisLocking.Core.Locks.Flows;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>Contains the members that let the coordinator's waiters participate in deadlock detection.</summary>
internal partial class LockCoordinator
{
    public FlowRules Rules => Host.Rules;

    IDeadlockSearch? ILocalQueue.Deadlocks => _kind.Deadlocks;

    int ILocalQueue.Permits => _kind.Permits;

    public void OnLongWait(Waiter waiter, ExecutionContext flow) => _kind.OnLongWait(waiter, flow);

    public BlockedWait? DescribeWait(Waiter waiter)
    {
        lock (_stripe.Gate)
        {
            // A caller that is only waiting for a slow reply isn't blocked: it might acquire the lock together with the current holders.
            var isBlocked = _stage == Stage.Held || IsQueued;
            if (!isBlocked || !waiter.IsIn_NeedsGate(this))
                return null;
            return new BlockedWait(_kind.Permits, _kind.ReaderId, waiter.GetAcquired_NeedsGate());
        }
    }

    public void RecordDeadlock() => Host.Metrics.RecordDeadlock(Kind);

    public void Abort(Waiter waiter, LockDeadlockException deadlock)
    {
        if (TryRemove(waiter))
            _kind.FailVictim(waiter, deadlock);
    }
}
