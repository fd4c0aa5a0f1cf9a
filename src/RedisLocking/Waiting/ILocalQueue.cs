using RedisLocking.Core.Locks.Flows;
using RedisLocking.Timing;

namespace RedisLocking.Waiting;

/// <summary>Defines the members of a lock's in-process queue that a <see cref="Waiter"/> uses.</summary>
internal interface ILocalQueue
{
    LockName Name { get; }

    /// <summary>Gets the timing wheel that signals the timeouts of waiters.</summary>
    TimingWheel Wheel { get; }

    FlowRules Rules { get; }

    /// <summary>Gets the deadlock detector, or null if the queue's waits don't participate in deadlock detection.</summary>
    IDeadlockSearch? Deadlocks { get; }

    /// <inheritdoc cref="BlockedWait.Permits"/>
    int Permits { get; }

    /// <summary>Handles the timeout of a wait. Does nothing if the waiter has moved to another queue.</summary>
    void TimeOut(Waiter waiter);

    /// <summary>Cancels a wait. Does nothing if the waiter has moved to another queue.</summary>
    void Cancel(Waiter waiter, CancellationToken cancellation);

    /// <summary>
    /// Called at most once, when a waiter that might hold other locks has waited long enough for deadlock detection to start. If
    /// <see cref="Waiter.IsPreferredVictim"/> is true, this method is called without that delay.
    /// </summary>
    void OnLongWait(Waiter waiter, ExecutionContext flow);

    /// <summary>Describes the wait if the waiter is in this queue and is known to be blocked by other holders. Otherwise, returns null.</summary>
    BlockedWait? DescribeWait(Waiter waiter);

    /// <summary>Records the metric for a deadlock whose victim waits in this queue.</summary>
    void RecordDeadlock();

    /// <summary>Completes the wait of a deadlock victim. Does nothing if the waiter has moved to another queue.</summary>
    void Abort(Waiter waiter, LockDeadlockException deadlock);
}
