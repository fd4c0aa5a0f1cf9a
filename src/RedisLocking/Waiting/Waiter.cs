using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Timing;

namespace RedisLocking.Waiting;

/// <summary>
/// Represents a caller that waits in the in-process queue of a lock, or in multiple queues one after another. The code that removes a waiter from a
/// queue also completes its wait in that queue, exactly once, with a lease, a conflict or a failure.
/// </summary>
/// <remarks>
/// A waiter that is moving between queues isn't in any of them. A timeout or cancellation therefore sets a flag before it reads the current queue,
/// and the waiter checks the flags after it joins a queue, so that neither misses the other. Each queue has its own gate, so the waiter might have
/// moved again in the meantime (see <see cref="IsIn_NeedsGate"/>).
/// </remarks>
internal abstract partial class Waiter : IScheduled
{
    // Longer waits could overflow a TimeSpan, and 100 years is effectively infinite.
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(36_500);

    private readonly CancellationToken _cancellation;
    private CancellationTokenRegistration _registration;
    private volatile ILocalQueue? _queue;
    private volatile bool _isQueued;
    private volatile bool _hasTimedOut;
    private volatile bool _isCompleted;
    private WheelLinks _links;

    protected Waiter(TimeSpan wait, OnConflict onConflict, CancellationToken cancellation)
    {
        Wait = wait;
        OnConflict = onConflict;
        _cancellation = cancellation;
    }

    /// <summary>Gets or sets the time at which the wait started.</summary>
    public TimeSpan StartedAt { get; set; }

    public bool IsCompleted => _isCompleted;

    /// <summary>Gets the lease settings that this waiter requests in its current queue.</summary>
    public LeaseTerms Terms { get; private set; } = null!;

    /// <summary>
    /// Gets or sets whether the Redis call in progress determines the outcome of this wait, because the waiter has timed out or doesn't wait at all.
    /// Guarded by the queue's gate.
    /// </summary>
    public bool IsLastAttempt { get; set; }

    /// <summary>Gets whether the waiter belongs to a <see cref="RequestAcquisition"/> instead of a direct call.</summary>
    public bool IsRequest { get; } = RequestAcquisition.IsInProgress;

    /// <summary>Gets or sets the sequence number that reflects the order of arrival, if the queue assigns one. Guarded by the queue's gate.</summary>
    public long Arrival { get; set; }

    /// <summary>Gets an estimate of how many waiters will follow this one but aren't in the queue yet.</summary>
    public virtual int ExpectedFollowers => 0;

    /// <summary>Gets or sets the previous waiter in the queue. Guarded by the queue's gate.</summary>
    public Waiter? Previous { get; set; }

    /// <summary>Gets or sets the next waiter in the queue. Guarded by the queue's gate.</summary>
    public Waiter? Next { get; set; }

    /// <summary>Gets or sets whether the waiter is in the <see cref="WaiterList"/> of any queue.</summary>
    public bool IsQueued
    {
        get => _isQueued;
        set => _isQueued = value;
    }

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>Gets whether the wait has reached its timeout.</summary>
    protected bool HasTimedOut => _hasTimedOut;

    /// <summary>Gets the current queue, or the most recent one.</summary>
    public ILocalQueue Queue => _queue!;

    /// <summary>Gets the maximum time that the caller waits.</summary>
    public TimeSpan Wait { get; }

    public OnConflict OnConflict { get; }

    /// <inheritdoc cref="BlockedWait.Acquired"/>
    public virtual RedisLease[] GetAcquired_NeedsGate() => [];

    /// <summary>
    /// Returns whether the waiter is currently in the specified queue. <c>_isQueued</c> must be read before <c>_queue</c>, because a waiter that moves
    /// sets them in the opposite order. Otherwise, this method could combine the previous queue with the flag that was set for the next one.
    /// </summary>
    public bool IsIn_NeedsGate(ILocalQueue queue) => _isQueued && _queue == queue;

    /// <summary>Returns whether the waiter has no time left, and already had none at the specified time.</summary>
    public bool WasOverdueAt(TimeSpan time) => IsLastAttempt && StartedAt + Wait <= time;

    /// <summary>Assigns the waiter to a queue. Call this method before the waiter is added to the queue's list.</summary>
    public void Enter_NeedsGate(ILocalQueue queue, LeaseTerms terms, bool isLastAttempt)
    {
        _queue = queue;
        Terms = terms;
        IsLastAttempt = isLastAttempt;
    }

    /// <summary>
    /// Starts the timeout and registers for cancellation. Called in the caller's async flow. The waiter is normally in its first queue by then, so
    /// another thread can complete the wait at any time.
    /// </summary>
    public void Arm(TimeSpan startedAt)
    {
        if (_isCompleted) // The wait might have completed before the waiter joined a queue.
            return;
        StartedAt = startedAt;
        if (Queue.Rules.MaySearchForDeadlock(Wait))
            PrepareDetection();
        Schedule(NextDueAfter);

        if (!_cancellation.CanBeCanceled)
            return;
        _registration = _cancellation.UnsafeRegister(static waiter => ((Waiter)waiter!).OnCanceled(), this);

        // If the wait completed concurrently, its caller might have resumed before the registration was stored.
        if (_isCompleted)
            _registration.Unregister();
    }

    /// <summary>Handles a timeout or cancellation that occurred between queues. Called after the waiter has joined its next queue.</summary>
    public void CheckTimeoutAndCancellation()
    {
        // Joining the queue must be visible before the flags are read. OnDue has the matching barrier (see the class remarks).
        Interlocked.MemoryBarrier();
        if (_hasTimedOut)
            Queue.TimeOut(this);
        if (_cancellation.IsCancellationRequested)
            OnCanceled();
    }

    /// <summary>
    /// Completes the wait in the current queue. Runs on the thread that decided the outcome, so it must return quickly and must not run user code.
    /// </summary>
    public abstract void Complete(LockAttempt attempt);

    /// <inheritdoc cref="Complete"/>
    public abstract void Fail(Exception failure);

    /// <summary>Runs the next deadlock detection step, or times out the wait. Called by the timing wheel.</summary>
    public void OnDue()
    {
        var ranDetectionStep = TryRunDetectionStep();
        if (ranDetectionStep && HasTimeLeft())
        {
            Schedule(NextDueAfter);
            return;
        }

        BeforeTimeout?.Invoke();

        // The flag must be visible before the queue is read. CheckTimeoutAndCancellation has the matching barrier.
        _hasTimedOut = true;
        Interlocked.MemoryBarrier();
        Queue.TimeOut(this);
    }

    /// <summary>Marks the wait as completed and stops its timeout.</summary>
    protected void Disarm()
    {
        _isCompleted = true;
        _queue?.Wheel.Cancel(this);
    }

    /// <summary>Marks the wait as timed out before it starts, so that the waiter tries each lock only once.</summary>
    protected void MarkTimedOut() => _hasTimedOut = true;

    /// <summary>Removes the cancellation registration. Called by the waiting caller when it resumes.</summary>
    protected void UnregisterCancellation() => _registration.Unregister();

    private void Schedule(TimeSpan afterStart)
    {
        // A wait that is zero or infinite (negative) needs no timer.
        if (afterStart <= TimeSpan.Zero || _hasTimedOut)
            return;

        var dueAt = afterStart < MaxWait ? StartedAt + afterStart : MaxWait;
        Queue.Wheel.Schedule(this, dueAt);

        // If the wait completed concurrently, Disarm might have run before the timer was scheduled.
        if (_isCompleted)
            Queue.Wheel.Cancel(this);
    }

    private bool HasTimeLeft() => Wait == Timeout.InfiniteTimeSpan || Queue.Wheel.Now - StartedAt < Wait;

    private void OnCanceled() => Queue.Cancel(this, _cancellation);
}
