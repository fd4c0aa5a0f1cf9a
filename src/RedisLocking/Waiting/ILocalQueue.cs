using RedisLocking.Core.Locks.Flows;
using RedisLocking.Timing;

namespace RedisLocking.Waiting;

/// <summary>The local queue of a lock in this process, as a <see cref="Waiter"/> sees it.</summary>
internal interface ILocalQueue
{
    LockName Name { get; }

    /// <summary>Calls back waiters when their wait ends.</summary>
    TimingWheel Wheel { get; }

    FlowRules Rules { get; }

    /// <summary>Null if its waits take no part in the search.</summary>
    IDeadlockSearch? Deadlocks { get; }

    /// <inheritdoc cref="BlockedWait.Permits"/>
    int Permits { get; }

    /// <summary>Ends the wait after its timeout. Does nothing if the waiter has moved to another queue.</summary>
    void TimeOut(Waiter waiter);

    /// <summary>Ends the wait after a cancellation. Does nothing if the waiter has moved to another queue.</summary>
    void Cancel(Waiter waiter, CancellationToken cancellation);

    /// <summary>Called once, when a waiter has waited long enough to search for a deadlock.</summary>
    void OnLongWait(Waiter waiter, ExecutionContext flow);

    /// <summary>Returns null unless the waiter is in this queue and is known to wait for other holders.</summary>
    BlockedWait? Describe(Waiter waiter);

    /// <summary>Counts a cycle whose victim waits in this queue.</summary>
    void CountCycle();

    /// <summary>Ends the wait of a deadlock's victim. Does nothing if the waiter has moved to another queue.</summary>
    void Abort(Waiter waiter, LockDeadlockException deadlock);
}
