using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Leases;
using RedisLocking.Timing;

namespace RedisLocking.Waiting;

/// <summary>
/// A caller that waits in the local queue of a lock, or in several queues one after the other. The code that removes it
/// from a queue also ends its wait there, exactly once: with a lease, a conflict or a failure.
/// </summary>
/// <remarks>
/// A waiter that is moving between queues cannot be found. A timeout or a cancellation therefore sets a flag first and
/// then looks for the queue. The waiter checks the flags after it has joined a queue, so neither misses the other. Each
/// queue has its own gate, so the waiter may have moved on in the meantime: see <see cref="IsIn_NeedsGate"/>.
/// </remarks>
internal abstract partial class Waiter : IScheduled
{
    // A TimeSpan cannot hold much more, and a wait of 100 years never ends in practice.
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(36_500);

    private readonly CancellationToken _cancellation;
    private CancellationTokenRegistration _registration;
    private volatile ILocalQueue? _queue;
    private volatile bool _isQueued;
    private volatile bool _due;
    private volatile bool _ended;
    private WheelLinks _links;

    protected Waiter(TimeSpan wait, OnConflict onConflict, CancellationToken cancellation)
    {
        Wait = wait;
        OnConflict = onConflict;
        _cancellation = cancellation;
    }

    /// <summary>When the wait began.</summary>
    public TimeSpan Began { get; private set; }

    /// <summary>The entry of the caller's flow that gets the lease. Null if other code completes it.</summary>
    public FlowEntry? Entry { get; set; }

    public bool HasEnded => _ended;

    /// <summary>The lease settings that this waiter requests in its current queue.</summary>
    public LeaseTerms Terms { get; private set; } = null!;

    /// <summary>The waiter only accepts the result of the call that is in progress, and does not wait for another. Guarded by the queue's gate.</summary>
    public bool AsksOnce { get; set; }

    /// <summary>Its number in the order of arrival, if its queue counts. Guarded by the queue's gate.</summary>
    public long Arrival { get; set; }

    /// <summary>An estimate of how many waiters will follow this one and are not in the queue yet.</summary>
    public virtual int Followers => 0;

    /// <summary>The links of the queue. Guarded by its gate.</summary>
    public Waiter? Previous { get; set; }

    public Waiter? Next { get; set; }

    public bool IsQueued
    {
        get => _isQueued;
        set => _isQueued = value;
    }

    ref WheelLinks IScheduled.Links => ref _links;

    /// <summary>Whether the wait has reached its timeout.</summary>
    protected bool IsDue => _due;

    /// <summary>The current queue, or the last one.</summary>
    public ILocalQueue Queue => _queue!;

    /// <summary>How long the caller is willing to wait.</summary>
    public TimeSpan Wait { get; }

    public OnConflict OnConflict { get; }

    /// <inheritdoc cref="BlockedWait.Taken"/>
    public virtual RedisLease[] Taken_NeedsGate() => [];

    /// <summary>
    /// Whether the waiter is in this queue now. The order of the two checks matters: if
    /// the waiter is queued but not in this queue, it has joined another one since.
    /// </summary>
    public bool IsIn_NeedsGate(ILocalQueue queue) => _isQueued && _queue == queue;

    /// <summary>Sets the queue, before the waiter is added to its list.</summary>
    public void Enter_NeedsGate(ILocalQueue queue, LeaseTerms terms, bool asksOnce)
    {
        _queue = queue;
        Terms = terms;
        AsksOnce = asksOnce;
    }

    /// <summary>Starts the timeout and the cancellation. Called in the caller's flow, once the waiter is in its first queue. Its wait may end at any time after this.</summary>
    public void Arm(TimeSpan began)
    {
        if (_ended) // Possibly before it joined a queue.
            return;
        Began = began;
        if (Queue.Rules.Searches(Wait))
            PrepareSearch();
        Schedule(NextCall);

        if (!_cancellation.CanBeCanceled)
            return;
        _registration = _cancellation.UnsafeRegister(static waiter => ((Waiter)waiter!).OnCancelled(), this);
        if (_ended)
            _registration.Unregister();
    }

    /// <summary>Checks the flags for a timeout or a cancellation. Called after the waiter has joined its next queue.</summary>
    public void CheckFlags()
    {
        Interlocked.MemoryBarrier();
        if (_due)
            Queue.TimeOut(this);
        if (_cancellation.IsCancellationRequested)
            OnCancelled();
    }

    /// <summary>Ends the wait in the current queue. Runs on the thread that ended it, so it must be short and must not run user code.</summary>
    public abstract void End(LockAttempt attempt);

    /// <inheritdoc cref="End"/>
    public abstract void Fail(Exception failure);

    public void OnDue()
    {
        if (TakeSearchStep() && (Wait == Timeout.InfiniteTimeSpan || Queue.Wheel.Now - Began < Wait))
        {
            Schedule(NextCall);
            return;
        }

        BeforeTimeout?.Invoke();
        _due = true;
        Interlocked.MemoryBarrier();
        Queue.TimeOut(this);
    }

    /// <summary>Stops the timeout. The wait has ended.</summary>
    protected void Disarm()
    {
        _ended = true;
        _queue?.Wheel.Cancel(this);
    }

    /// <summary>Makes the waiter try each lock only once, because its time has ended before it starts.</summary>
    protected void MarkDue() => _due = true;

    /// <summary>Called by the waiting caller when it continues.</summary>
    protected void Unregister() => _registration.Unregister();

    /// <summary>Completes <see cref="Entry"/>, and returns the lease.</summary>
    public ILockLease? AddToFlow(ILockLease? lease)
    {
        Entry?.Complete(lease);
        return lease;
    }

    private void Schedule(TimeSpan afterBeginning)
    {
        if (afterBeginning <= TimeSpan.Zero || _due)
            return;
        Queue.Wheel.Schedule(this, afterBeginning < LongestWait ? Began + afterBeginning : LongestWait);
        if (_ended)
            Queue.Wheel.Cancel(this);
    }

    private void OnCancelled() => Queue.Cancel(this, _cancellation);
}
