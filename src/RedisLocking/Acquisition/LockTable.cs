using System.Diagnostics.CodeAnalysis;
using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>
/// Tracks the locks that callers in this process hold, wait for or request. For a mutex, one coordinator represents all callers in the process, so a
/// new caller can fail or start waiting without a call to Redis. The waiters for a semaphore or a reader-writer lock share a
/// <see cref="PermitQueue"/>, unless local passing is disabled.
/// </summary>
/// <remarks>
/// A <em>coordinator</em> makes the Redis calls for a lock on behalf of local callers. The table is partitioned into <em>stripes</em>, each of which is
/// guarded by an in-process lock (its <em>gate</em>). A change under the gate returns its I/O as a <see cref="Step"/>, which runs after the gate is released.
/// </remarks>
internal sealed partial class LockTable
{
    private readonly AcquisitionServices _services;
    private readonly Stripe[] _stripes;
    private volatile bool _isClosed;

    public LockTable(AcquisitionServices services)
    {
        _services = services;
        _stripes = [.. Enumerable.Range(0, services.StripeCount).Select(_ => new Stripe())];
    }

    /// <summary>Acquires a lock. If <paramref name="addToFlow"/> is specified, the lease is also recorded in the caller's async flow.</summary>
    public ValueTask<ILockLease?> AcquireAsync(
        LockKind kind, LockKeys keys, LeaseTerms terms, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken,
        IFirstAttempt? firstAttempt = null, DistributedLock? addToFlow = null)
    {
        var now = _services.Host.Clock.Now;
        LockCoordinator? coordinator;
        Caller caller;
        Step step;
        var stripe = GetStripe(keys.Name);
        lock (stripe.Gate)
        {
            coordinator = FindOrThrowIfOtherKind_NeedsGate(stripe, kind, keys.Name);
            var isLastAttempt = wait == TimeSpan.Zero;
            if (isLastAttempt && coordinator is not null && coordinator.IsKnownToBeHeld_NeedsGate(now, out var expiresIn))
                return LockAttempt.Conflict(expiresIn).ToLeaseTask(keys.Name, wait, onConflict);
            caller = new Caller(wait, onConflict, cancellationToken) { StartedAt = now };
            step = Join_NeedsGate(stripe, kind, keys, terms, caller, isLastAttempt, ref coordinator);
            if (step.Action == Step.StepAction.Attempt)
                coordinator.FirstAttempt = firstAttempt;
        }

        caller.FlowEntry = addToFlow?.Rules.AddEntry(addToFlow, wait);

        // Start the timeout and register for cancellation.
        caller.Arm(now);
        coordinator.Execute(step);
        return caller.Task;
    }

    /// <summary>
    /// Queues a waiter for one of the multiple locks that it needs. The waiter might already have its result when this method returns. Returns a
    /// conflict if the attempt fails without a call to Redis, and otherwise null.
    /// </summary>
    /// <remarks>If <paramref name="wasJustHeld"/> is true, a new coordinator joins the queue in Redis without making an attempt first.</remarks>
    public LockAttempt? Enqueue(RedisLock redisLock, bool isLastAttempt, bool wasJustHeld, Waiter waiter)
    {
        LockCoordinator? coordinator;
        Step step;
        var stripe = GetStripe(redisLock.Name);
        lock (stripe.Gate)
        {
            coordinator = FindOrThrowIfOtherKind_NeedsGate(stripe, redisLock.Kind, redisLock.Name);
            if (isLastAttempt && coordinator is not null && coordinator.IsKnownToBeHeld_NeedsGate(_services.Host.Clock.Now, out var expiresIn))
                return LockAttempt.Conflict(expiresIn);
            step = Join_NeedsGate(stripe, redisLock.Kind, redisLock.Keys, redisLock.Terms, waiter, isLastAttempt, ref coordinator);
            if (step.Action == Step.StepAction.Attempt && wasJustHeld && !isLastAttempt)
                step = coordinator.StartInQueue_NeedsGate();
        }

        coordinator.Execute(step);
        return null;
    }

    /// <summary>Adds a coordinator for a lock that is requested together with others in a single call.</summary>
    /// <param name="redisLock">The lock.</param>
    /// <param name="caller">The waiter that the new coordinator completes.</param>
    /// <param name="conflict">Receives a conflict if an existing coordinator knows that the lock is held, and otherwise null.</param>
    /// <returns>The new coordinator, or null if this process already has one for the lock.</returns>
    public LockCoordinator? TryAddCoordinator(RedisLock redisLock, Caller caller, out LockAttempt? conflict)
    {
        conflict = null;
        var stripe = GetStripe(redisLock.Name);
        lock (stripe.Gate)
        {
            if (FindAnyKind_NeedsGate(stripe, redisLock.Kind, redisLock.Name) is { } coordinator)
            {
                if (coordinator.IsFor(redisLock.Kind) && coordinator.IsKnownToBeHeld_NeedsGate(_services.Host.Clock.Now, out var expiresIn))
                    conflict = LockAttempt.Conflict(expiresIn);
                return null;
            }

            var created = stripe.Add_NeedsGate(new LockCoordinator(redisLock.Kind, stripe, redisLock.Keys, redisLock.Terms));
            _ = created.Join_NeedsGate(caller, redisLock.Terms, isLastAttempt: true); // The first waiter's step is empty.
            return created;
        }
    }

    /// <summary>Returns how this process is using a lock. A permit that is held without other local waiters isn't detected.</summary>
    public LocalUse GetUse(RedisLock redisLock)
    {
        var stripe = GetStripe(redisLock.Name);
        lock (stripe.Gate)
        {
            if (redisLock.Kind.IsSharedInProcess && stripe.Shared.TryGetValue(redisLock.Name, out var coordinator))
                return coordinator.IsContended_NeedsGate() ? LocalUse.Contended : LocalUse.InUse;

            var hasQueue = redisLock.Kind.HasPermitQueue && stripe.FindQueue_NeedsGate(redisLock.Kind, redisLock.Name) is not null;
            return hasQueue ? LocalUse.InUse : LocalUse.None;
        }
    }

    /// <summary>Returns whether this process already has a shared coordinator for the lock. If so, a new caller must go through that coordinator.</summary>
    public bool HasCoordinator(LockName name)
    {
        var stripe = GetStripe(name);
        lock (stripe.Gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(ILockProvider));
            return stripe.Shared.ContainsKey(name);
        }
    }

    /// <summary>Adds a coordinator for a lease ID that already holds the lock in Redis, and returns its lease.</summary>
    /// <remarks>The lease's TTL is measured from <paramref name="sentAt"/>.</remarks>
    public RedisLease Adopt(LockKind kind, LockKeys keys, LeaseTerms terms, string leaseId, TimeSpan sentAt, FencingToken token)
    {
        var stripe = GetStripe(keys.Name);
        var created = new LockCoordinator(kind, stripe, keys, terms);
        lock (stripe.Gate)
            stripe.Add_NeedsGate(created);
        return created.Adopt(leaseId, sentAt, token);
    }

    /// <summary>Returns the active lock entries that have a lease.</summary>
    public List<LockEntry> GetEntries()
    {
        var entries = new List<LockEntry>();
        foreach (var stripe in _stripes)
        {
            lock (stripe.Gate)
            {
                foreach (var coordinator in stripe.Shared.Values.Concat(stripe.Unshared))
                {
                    if (coordinator.GetEntry_NeedsGate() is { Lease: not null, HasEnded: false } entry)
                        entries.Add(entry);
                }
            }
        }

        return entries;
    }

    /// <summary>Closes the table, which fails all waiters and rejects new calls.</summary>
    /// <param name="reason">The reason, as a clause that completes an exception message.</param>
    public void Close(string reason = "the provider was closed")
    {
        _isClosed = true;
        var failure = new StoreFailure(reason, mayHaveRun: false, innerException: null) { IsPermanent = true };
        foreach (var stripe in _stripes)
        {
            PermitQueue[] queues;
            LockCoordinator[] coordinators;
            lock (stripe.Gate)
            {
                queues = [.. stripe.Queues.Values];
                coordinators = [.. stripe.Shared.Values, .. stripe.Unshared];
            }

            foreach (var queue in queues)
                queue.Close(failure);
            foreach (var coordinator in coordinators)
                coordinator.Close(failure);
        }
    }

    /// <summary>
    /// Returns a task that completes when all attempts have completed and all leases and unused acquisitions are released. Call
    /// this method after <see cref="Close"/>.
    /// </summary>
    public async Task WaitUntilEmptyAsync()
    {
        foreach (var stripe in _stripes)
        {
            Task emptied;
            lock (stripe.Gate)
                emptied = stripe.WaitUntilEmptyAsync_NeedsGate();
            await emptied.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Waits like <see cref="WaitUntilEmptyAsync"/>, and then also waits for the cleanup of all abandoned IDs. Call this method once per provider.
    /// </summary>
    public async Task WaitForCleanupAsync()
    {
        await WaitUntilEmptyAsync().ConfigureAwait(false);
        await _services.Host.Abandoned.WaitForAllAsync().ConfigureAwait(false);
        await _services.WaitForLeavesAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the coordinator that represents all callers in the process, or null if there's none.</summary>
    /// <exception cref="LockUnavailableException">The name is in use for a different lock type.</exception>
    private LockCoordinator? FindOrThrowIfOtherKind_NeedsGate(Stripe stripe, LockKind kind, LockName name)
    {
        var coordinator = FindAnyKind_NeedsGate(stripe, kind, name);
        coordinator?.ThrowIfNotFor(kind);
        return coordinator;
    }

    /// <summary>
    /// Returns the coordinator that represents all callers in the process, even if it's for a different lock type, or null if there's none.
    /// </summary>
    private LockCoordinator? FindAnyKind_NeedsGate(Stripe stripe, LockKind kind, LockName name)
    {
        ObjectDisposedException.ThrowIf(_isClosed, typeof(ILockProvider));
        return kind.IsSharedInProcess ? stripe.Shared.GetValueOrDefault(name) : null;
    }

    /// <summary>Adds a waiter, and creates the coordinator if needed. Run the returned step after releasing the gate.</summary>
    /// <remarks>
    /// On entry, <paramref name="coordinator"/> is the lock's shared coordinator, or null if there's none. On return, it's the coordinator that must
    /// run the step.
    /// </remarks>
    private static Step Join_NeedsGate(
        Stripe stripe, LockKind kind, LockKeys keys, LeaseTerms terms, Waiter waiter, bool isLastAttempt, [NotNull] ref LockCoordinator? coordinator)
    {
        // A caller that doesn't wait gets a separate coordinator, because only Redis knows whether a permit is available.
        if (kind.HasPermitQueue && !isLastAttempt)
        {
            var queue = stripe.GetOrAddQueue_NeedsGate(kind, keys);
            return queue.Join_NeedsGate(waiter, kind, terms, out coordinator);
        }

        if (coordinator is not null)
            return coordinator.Join_NeedsGate(waiter, terms, isLastAttempt);

        coordinator = stripe.Add_NeedsGate(new LockCoordinator(kind, stripe, keys, terms));
        _ = coordinator.Join_NeedsGate(waiter, terms, isLastAttempt); // The first waiter's step is empty.
        return coordinator.Start_NeedsGate();
    }

    // The number of stripes is a power of two, so the mask computes the remainder.
    private Stripe GetStripe(LockName name) => _stripes[name.GetHashCode() & (_stripes.Length - 1)];
}
