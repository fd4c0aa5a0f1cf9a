using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;
using RedisLocking.DetachedLeases;
using RedisLocking.Elections;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

/// <summary>
/// Stores all locks that are held. A free lock has no entry, so a name uses no memory after its release. A released lock passes atomically
/// to the next waiter, so a new caller can't bypass the queue.
/// </summary>
/// <remarks>
/// A single lock, the gate, guards all state. No application code runs and nothing is awaited while the gate is held. Clocks are read before it's entered.
/// Timers are started and waiters are notified after it's exited. The exception is a transaction of an <c>InMemoryVersionedStore</c>
/// that depends on leases: it runs inside <see cref="RunWithLeases"/>, and reads the store's clock there.
/// </remarks>
internal sealed partial class InMemoryLockTable : ILeaseTable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<LockName, HeldLock> _held = [];
    private readonly LeaseSource _leases;
    private volatile bool _isClosed;

    public InMemoryLockTable(LeaseSource leases) => _leases = leases;

    public required FlowRules Rules { get; init; }

    /// <summary>Gets or sets the callback that runs on a caller's thread after the caller has been queued for a held lock. It must not throw.</summary>
    public Action<LockName>? OnQueued { get; set; }

    public TimeProvider Time => _leases.Time;

    public void ShareTokenCounter() => _leases.ShareTokenCounter();

    public bool IsClosed => _isClosed;

    /// <summary>Acquires the lock if it's available and has no waiters.</summary>
    /// <exception cref="LockUnavailableException">The name is held as a different lock type.</exception>
    public LockAttempt TryAcquire(LockName name, LockRequest request, LeaseTerms terms) => AcquireCore(name, request, terms, enqueue: false, out _);

    /// <summary>Acquires the lock, or adds a waiter to the end of the queue and returns null.</summary>
    /// <exception cref="LockUnavailableException">The name is held as a different lock type.</exception>
    public LockAttempt? AcquireOrEnqueue(LockName name, LockRequest request, LeaseTerms terms, out LockWaiter? waiter)
    {
        var attempt = AcquireCore(name, request, terms, enqueue: true, out waiter);
        if (waiter is null)
            return attempt;

        OnQueued?.Invoke(name);
        return null;
    }

    /// <summary>Waits until a queued waiter acquires the lock, times out, is canceled, or fails.</summary>
    public async ValueTask<ILockLease?> WaitAsync(LockWaiter waiter, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        var hasTimeout = wait != Timeout.InfiniteTimeSpan;
        using var timeout = hasTimeout ? new Alarm(Time, Time.GetTimestamp(), wait, () => TimeOut(waiter, wait, onConflict)) : null;
        timeout?.Start();
        using var searchTimer = StartDeadlockSearchTimer(waiter, wait, onConflict);
        using var cancellation = cancellationToken.UnsafeRegister(_ => Cancel(waiter, cancellationToken), state: null);
        try
        {
            // Relay lets a synchronous caller, whose thread is blocked, continue without a thread pool thread.
            var attempt = await BlockedThread.Relay(waiter.Outcome).ConfigureAwait(false);
            return attempt.ToLease(waiter.Name, wait, onConflict);
        }
        catch (LockDeadlockException deadlock) when (deadlock.IsVictim)
        {
            // Log here, because the timer thread that found the deadlock must not run application code.
            Rules.Logger.WaitAbortedByDeadlock(deadlock.Name, deadlock.Message);
            if (onConflict == OnConflict.ReturnNull)
                return null;
            throw;
        }
        finally
        {
            if (searchTimer is not null)
                StopDeadlockSearch(waiter);
        }
    }

    /// <summary>
    /// Closes the table, so that no more locks can be acquired, all waits fail, and all holders are notified. Held locks remain held until
    /// they are released.
    /// </summary>
    public void Close()
    {
        List<LockWaiter> waiters = [];
        List<InMemoryLease> holders = [];
        List<MinHoldPlaceholder> placeholders = [];
        DetachedHolder[] detachedHolders;
        Action[] sessionCallbacks;
        lock (_gate)
        {
            if (_isClosed)
                return;

            _isClosed = true;
            foreach (var held in _held.Values)
            {
                holders.AddRange(held.Holders.OfType<InMemoryLease>());
                placeholders.AddRange(held.Holders.OfType<MinHoldPlaceholder>());
                waiters.AddRange(held.Waiters);
                held.Waiters.Clear();
            }

            sessionCallbacks = [.. _sessions.Values];
            detachedHolders = [.. _detached.Values];
            holders.AddRange(detachedHolders.SelectMany(detached => detached.Attached));
            SignalLeaderChange_NeedsGate();
        }

        foreach (var waiter in waiters)
            waiter.Fail(new LockUnavailableException(waiter.Name, $"The provider of lock '{waiter.Name}' was disposed during the wait for the lock."));
        foreach (var holder in holders)
            holder.OnProviderDisposed();
        foreach (var detached in detachedHolders)
            detached.StopAlarmAndRunEndCallbacks();
        foreach (var placeholder in placeholders)
            placeholder.StopAlarm();
        foreach (var notifySession in sessionCallbacks)
            notifySession();
    }

    // If the lock is unavailable and enqueue is true, waiter receives the new queue entry. Otherwise, it's null.
    private LockAttempt AcquireCore(LockName name, LockRequest request, LeaseTerms terms, bool enqueue, out LockWaiter? waiter)
    {
        waiter = null;
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        InMemoryLease? granted = null;
        IHolder holder;
        lock (_gate)
        {
            ThrowIfSessionClosed_NeedsGate(terms.Session);
            var held = GetOrAdd_NeedsGate(name, request);
            UpdatePermits_NeedsGate(held, request, now, ref grants);
            if (held.Waiters.Count == 0 && held.HasRoomFor(request))
            {
                granted = AddHolder_NeedsGate(held, name, request, terms, now);
            }
            else if (enqueue)
            {
                waiter = new LockWaiter(name, request, terms);
                waiter.Join_NeedsGate(held.Waiters);
            }

            holder = held.OldestHolder;
        }

        grants.Notify();
        if (granted is null)
            return LockAttempt.Conflict(holder.ExpiresIn);

        granted.StartMaxHoldTimer();
        return LockAttempt.Acquired(granted);
    }

    private HeldLock GetOrAdd_NeedsGate(LockName name, LockRequest request)
    {
        ObjectDisposedException.ThrowIf(_isClosed, typeof(InMemoryLockProvider));
        if (_held.TryGetValue(name, out var held))
        {
            ThrowIfDifferentKind(held, name, request);
            return held;
        }

        held = new HeldLock(request.Kind);
        _held.Add(name, held);
        return held;
    }

    private static void ThrowIfDifferentKind(HeldLock held, LockName name, LockRequest request)
    {
        if (held.Kind != request.Kind)
            throw LockTypeMismatch.CreateException(name, held.Kind.Describe(), request.Kind.Describe());
    }

    // The most recently requested number of permits applies. If it has increased, waiters might be able to acquire the lock.
    private void UpdatePermits_NeedsGate(HeldLock held, LockRequest request, GrantMoment now, ref PendingGrants grants)
    {
        if (held.Permits == request.Permits)
            return;

        held.Permits = request.Permits;
        GrantToWaiters_NeedsGate(held, now, ref grants);
    }

    private InMemoryLease AddHolder_NeedsGate(HeldLock held, LockName name, LockRequest request, LeaseTerms terms, GrantMoment now)
    {
        var grant = _leases.CreateGrant(name, terms, now);
        var lease = request.Kind switch
        {
            InMemoryLockKind.ReadWrite => new InMemoryReadWriteLease(request.Mode, grant, this),
            InMemoryLockKind.Election => new InMemoryLeadership(grant, this),
            _ => new InMemoryLease(grant, this) { Permits = request.Permits },
        };
        held.Holders.AddLast(lease.Node);
        return lease;
    }

    // Passes the lock to waiters in queue order until one of them can't acquire it.
    private void GrantToWaiters_NeedsGate(HeldLock held, GrantMoment now, ref PendingGrants grants)
    {
        while (held.Waiters.First?.Value is { } next)
        {
            var lease = TryGrant_NeedsGate(held, next, now);
            if (lease is null)
                return;

            next.TryLeave_NeedsGate();
            grants.Add(next, lease);
        }
    }

    private InMemoryLease? TryGrant_NeedsGate(HeldLock held, LockWaiter next, GrantMoment now)
    {
        // An upgrade must wait until its read lease is the only holder.
        if (next.LeaseToUpgrade is { } reader)
            return held.Holders.Count == 1 ? TryChangeMode_NeedsGate(held, reader, LockMode.Write, now) : null;
        return held.HasRoomFor(next.Request) ? AddHolder_NeedsGate(held, next.Name, next.Request, next.Terms, now) : null;
    }

    public bool ReleaseLock(InMemoryLease lease, bool keepsMinHold)
    {
        if (lease is InMemoryAttachedLease attached)
            return ReleaseAttachedLease(attached, keepsMinHold);

        var now = _leases.ReadClock();
        var remainingMinHold = keepsMinHold ? lease.GetRemainingMinHold(now) : null;
        var grants = default(PendingGrants);
        MinHoldPlaceholder? placeholder;
        LockWaiter? upgrader;
        lock (_gate)
        {
            if (lease.Node.List is null)
                return false;

            // If any minimum hold time remains, a placeholder holds the lock in place of the lease until then.
            placeholder = AddMinHoldPlaceholder_NeedsGate(lease, remainingMinHold, now);
            upgrader = RemoveHolder_NeedsGate(lease, now, ref grants);
        }

        if (placeholder is not null)
            ScheduleRemoval(placeholder);
        upgrader?.Fail(CreateLostException(lease));
        grants.Notify();
        return true;
    }

    // Removes a holder and passes the lock to the next waiters. If the holder is a reader with a pending upgrade, returns that waiter, which
    // the caller must notify outside the gate.
    private LockWaiter? RemoveHolder_NeedsGate(IHolder holder, GrantMoment now, ref PendingGrants grants)
    {
        var held = _held[holder.Name];
        held.Holders.Remove(holder.Node);
        ClearLeader_NeedsGate(held);
        var upgrader = held.RemoveUpgrader_NeedsGate(holder);
        GrantToWaiters_NeedsGate(held, now, ref grants);
        if (held.Holders.Count == 0)
            _held.Remove(holder.Name);
        return upgrader;
    }

    private void TimeOut(LockWaiter waiter, TimeSpan wait, OnConflict onConflict)
    {
        // After a cycle is found, the next scheduled search is at the time when its victim is to be aborted. The cycle might have been resolved since, so
        // search again to avoid reporting an outdated cycle in the exception.
        if (_hasCycles && onConflict == OnConflict.Throw)
            SearchForDeadlocks();
        var holder = RemoveWaiter(waiter);
        if (holder is null)
            return;

        var conflict = LockAttempt.Conflict(holder.ExpiresIn);
        var deadlock = onConflict == OnConflict.Throw
            ? _recentDeadlocks.FindDeadlockException(waiter.Name, waiter.Request.Permits, wait, conflict.RetryAfter, Now)
            : null;
        if (deadlock is not null)
            waiter.Fail(deadlock);
        else
            waiter.Complete(conflict);
    }

    private void Cancel(LockWaiter waiter, CancellationToken cancellationToken)
    {
        var wasQueued = RemoveWaiter(waiter) is not null;
        if (wasQueued)
            waiter.Cancel(cancellationToken);
    }

    // Removes a waiter from the queue and returns the lock's oldest holder. Returns null if the waiter has already left the queue. If a
    // writer is removed, the readers behind it might be able to acquire the lock.
    private IHolder? RemoveWaiter(LockWaiter waiter)
    {
        var now = _leases.ReadClock();
        var grants = default(PendingGrants);
        IHolder holder;
        lock (_gate)
        {
            if (!waiter.TryLeave_NeedsGate())
                return null;

            var held = _held[waiter.Name];
            GrantToWaiters_NeedsGate(held, now, ref grants);
            holder = held.OldestHolder;
        }

        grants.Notify();
        return holder;
    }
}
