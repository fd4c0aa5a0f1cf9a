using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Waiting;

/// <summary>
/// Contains the members for deadlock detection. Before a wait times out, the timing wheel calls the waiter for up to two steps. The first step reports
/// the wait, if the caller might hold other locks. The second step starts watching for a deadlock that blocks the wait, so that a timeout can be
/// reported as a deadlock instead of a conflict. A deadlock is a cycle of waits, and its victim is the wait that is aborted to break the cycle.
/// </summary>
internal abstract partial class Waiter
{
    // How long before the timeout the second step runs. If this wait started a cycle, the victim is aborted up to a second before the timeout, and
    // the cycle must be observed before that.
    private static readonly TimeSpan WatchBeforeTimeout = TimeSpan.FromSeconds(2);

    // The shortest delay that is scheduled. A delay of zero means that the waiter needs no timer.
    private static readonly TimeSpan Immediately = TimeSpan.FromTicks(1);

    // The caller's async flow. It's cleared by the first detection step, which reports the wait together with the leases of that flow.
    private ExecutionContext? _flow;

    // Indicates that the second detection step, which starts watching for a cycle that blocks this wait, still has to run.
    private bool _mustWatch;

    /// <summary>
    /// Gets whether this wait must be the victim if it forms a cycle. That can be the case if its async flow has acquired a lock that the victim of a
    /// previous deadlock just released for the other callers in that deadlock (see <see cref="Core.Locks.Deadlocks.RecentDeadlocks.MustYield"/>).
    /// </summary>
    public bool IsPreferredVictim { get; private set; }

    /// <summary>
    /// Gets or sets the action that aborts the waiter as a deadlock victim if it times out before the detector does so. It's set only while the
    /// waiter is the chosen victim of a cycle.
    /// </summary>
    public Action? BeforeTimeout
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets whether the waiter can hold locks while it waits. If it can't, no other caller can be blocked by it.</summary>
    protected virtual bool MayHoldLocks => FlowLeases.HasLeases;

    /// <summary>Gets the time from the start of the wait to its next detection step, or to its timeout.</summary>
    private TimeSpan NextDueAfter
    {
        get
        {
            var mustReportWait = _flow is not null;
            if (mustReportWait)
                return IsPreferredVictim ? Immediately : Queue.Rules.SearchAfter!.Value;
            if (!_mustWatch)
                return Wait;

            var watchAfter = Wait - WatchBeforeTimeout;
            var searchAfter = Queue.Rules.SearchAfter!.Value;
            return watchAfter > searchAfter ? watchAfter : searchAfter;
        }
    }

    /// <summary>Completes the wait as a deadlock victim.</summary>
    public void CompleteAsVictim(LockDeadlockException deadlock)
    {
        if (OnConflict == OnConflict.Throw)
            Fail(deadlock);
        else
            Complete(LockAttempt.Conflict(holderExpiresIn: null));
    }

    /// <summary>
    /// Returns the deadlock exception to throw instead of the conflict exception, or null if there's none. It applies to a caller that waited, expects
    /// an exception on a conflict, and was part of a detected deadlock or blocked by one.
    /// </summary>
    /// <param name="name">The lock that couldn't be acquired, or null for the lock of the current queue.</param>
    /// <param name="conflict">The conflict.</param>
    protected LockDeadlockException? FindDeadlock(LockName? name, LockAttempt conflict)
    {
        var throwsAfterWaiting = OnConflict == OnConflict.Throw && Wait != TimeSpan.Zero;
        if (!throwsAfterWaiting || _queue is not { Deadlocks: { } search } queue)
            return null;

        var isCurrentQueue = name is null || name == queue.Name;
        if (!isCurrentQueue)
            return null;
        return search.Recent.FindDeadlockException(queue.Name, queue.Permits, Wait, conflict.RetryAfter, queue.Wheel.Now);
    }

    /// <summary>Determines which of the two detection steps this wait needs. Must run in the caller's async flow, which it captures.</summary>
    private void PrepareDetection()
    {
        var queue = Queue;
        _mustWatch = OnConflict == OnConflict.Throw && Wait != Timeout.InfiniteTimeSpan && queue.Deadlocks is not null;
        if (!MayHoldLocks)
            return;
        _flow = ExecutionContext.Capture();
        IsPreferredVictim = queue.Deadlocks?.Recent.MustYield(queue.Rules, StartedAt) == true;
    }

    /// <summary>Runs the next detection step. Returns false if there's none left.</summary>
    private bool TryRunDetectionStep()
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
        Queue.Deadlocks?.WatchUntil(StartedAt + Wait);
        return true;
    }
}
