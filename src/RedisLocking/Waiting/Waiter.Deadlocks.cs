using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Waiting;

/// <summary>The part of the waiter that takes part in the search for deadlocks. The wheel calls it for up to two steps before its timeout.</summary>
internal abstract partial class Waiter
{
    // A cycle that began with this wait gets its victim up to a second before the timeout. It must be seen before that.
    private static readonly TimeSpan WatchTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan AtOnce = TimeSpan.FromTicks(1);

    // Set until the first step, which reports the wait with the leases of its flow.
    private ExecutionContext? _flow;

    // Set until the second step, which looks for a cycle in front of the wait.
    private bool _mustWatch;

    /// <inheritdoc cref="Core.Locks.Deadlocks.RecentDeadlocks.MustGiveWay"/>
    public bool GivesWay { get; private set; }

    /// <summary>Set while the waiter is the chosen victim of a cycle. Ends it as that victim if the search is too late to do so.</summary>
    public Action? BeforeTimeout
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Whether the waiter can hold locks during its wait. Otherwise no other caller can wait for it.</summary>
    protected virtual bool MayHoldLocks => FlowLeases.Any;

    /// <summary>The time from the beginning of the wait to its next step, or to its timeout.</summary>
    private TimeSpan NextCall
    {
        get
        {
            if (_flow is not null)
                return GivesWay ? AtOnce : Queue.Rules.SearchAfter!.Value;
            return _mustWatch ? TimeSpan.FromTicks(Math.Max((Wait - WatchTime).Ticks, Queue.Rules.SearchAfter!.Value.Ticks)) : Wait;
        }
    }

    /// <summary>Ends the wait as the victim of a deadlock.</summary>
    public void EndAsVictim(LockDeadlockException deadlock)
    {
        if (OnConflict == OnConflict.Throw)
            Fail(deadlock);
        else
            End(LockAttempt.Conflict(holderExpiresIn: null));
    }

    /// <summary>The exception in place of a conflict. Null unless the caller has waited in or behind a deadlock.</summary>
    /// <param name="name">The lock that was refused. Null for that of the current queue.</param>
    /// <param name="conflict">The conflict.</param>
    protected LockDeadlockException? FindDeadlock(LockName? name, LockAttempt conflict) =>
        OnConflict == OnConflict.Throw && Wait != TimeSpan.Zero && _queue is { Deadlocks: { } search } queue && (name is null || name == queue.Name)
            ? search.Recent.ExplainTimeout(queue.Name, queue.Permits, Wait, conflict.RetryAfter, queue.Wheel.Now)
            : null;

    private void PrepareSearch()
    {
        var queue = Queue;
        _mustWatch = OnConflict == OnConflict.Throw && Wait != Timeout.InfiniteTimeSpan && queue.Deadlocks is not null;
        if (!MayHoldLocks)
            return;
        _flow = ExecutionContext.Capture();
        GivesWay = queue.Deadlocks?.Recent.MustGiveWay(queue.Rules, Began) == true;
    }

    /// <summary>Returns false if no step was left.</summary>
    private bool TakeSearchStep()
    {
        if (_flow is { } flow)
        {
            _flow = null;
            Queue.OnLongWait(this, flow);
            return true;
        }

        if (!_mustWatch)
            return false;
        _mustWatch = false;
        Queue.Deadlocks?.WatchUntil(Began + Wait);
        return true;
    }
}
