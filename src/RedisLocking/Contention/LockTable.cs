using System.Diagnostics.CodeAnalysis;
using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>
/// Tracks the locks that callers in this process hold, wait for or request. For a mutex, one coordinator represents all callers in the process, so a
/// new caller can fail or start waiting without a call to Redis. The waiters for a semaphore or a reader-writer lock share a
/// <see cref="PermitQueue"/>.
/// </summary>
internal sealed partial class LockTable
{
    private readonly ContentionServices _services;
    private readonly Stripe[] _stripes;
    private volatile bool _closed;

    public LockTable(ContentionServices services)
    {
        _services = services;
        _stripes = [.. Enumerable.Range(0, services.Stripes).Select(_ => new Stripe())];
    }

    /// <summary>Acquires a lock. If <paramref name="addToFlow"/> is specified, the lease is also recorded in the caller's async flow.</summary>
    public ValueTask<ILockLease?> AcquireAsync(
        LockKind kind, LockKeys keys, LeaseTerms terms, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken,
        IFirstAttempt? firstAttempt = null, DistributedLock? addToFlow = null)
    {
        var now = _services.Host.Clock.Now;
        LockCoordinator? coordinator;
        Caller caller;
        Step begin;
        var stripe = StripeOf(keys.Name);
        lock (stripe.Gate)
        {
            coordinator = Find_NeedsGate(stripe, kind, keys.Name);
            if (wait == TimeSpan.Zero && coordinator is not null && coordinator.IsTaken_NeedsGate(now, out var expiresIn))
                return LockAttempt.Conflict(expiresIn).ToResult(keys.Name, wait, onConflict);
            caller = new Caller(wait, onConflict, cancellationToken);
            begin = Join_NeedsGate(stripe, kind, keys, terms, caller, asksOnce: wait == TimeSpan.Zero, ref coordinator);
            if (begin.What == Step.Kind.Attempt)
                coordinator.FirstAttempt = firstAttempt;
        }

        caller.Entry = addToFlow?.Rules.AddEntry(addToFlow, wait);
        caller.Arm(now);
        coordinator.Do(begin);
        return caller.Task;
    }

    /// <summary>
    /// Queues a waiter for one of the multiple locks that it needs. The waiter might already have its result when this method returns. Returns a
    /// conflict if the attempt fails without a call to Redis, and otherwise null.
    /// </summary>
    public LockAttempt? Ask(RedisLock one, bool asksOnce, Waiter waiter)
    {
        LockCoordinator? coordinator;
        Step begin;
        var stripe = StripeOf(one.Name);
        lock (stripe.Gate)
        {
            coordinator = Find_NeedsGate(stripe, one.Kind, one.Name);
            if (asksOnce && coordinator is not null && coordinator.IsTaken_NeedsGate(_services.Host.Clock.Now, out var expiresIn))
                return LockAttempt.Conflict(expiresIn);
            begin = Join_NeedsGate(stripe, one.Kind, one.Keys, one.Terms, waiter, asksOnce, ref coordinator);
        }

        coordinator.Do(begin);
        return null;
    }

    /// <summary>
    /// Adds a coordinator for a lock that is requested together with others in a single call. Returns null if this process already has a coordinator
    /// for the lock. In that case, <paramref name="taken"/> is a conflict if the lock is known to be held.
    /// </summary>
    public LockCoordinator? TryEnter(RedisLock one, out Caller? caller, out LockAttempt? taken)
    {
        caller = null;
        taken = null;
        var stripe = StripeOf(one.Name);
        lock (stripe.Gate)
        {
            if (TryFind_NeedsGate(stripe, one.Kind, one.Name) is { } coordinator)
            {
                if (coordinator.IsFor(one.Kind) && coordinator.IsTaken_NeedsGate(_services.Host.Clock.Now, out var expiresIn))
                    taken = LockAttempt.Conflict(expiresIn);
                return null;
            }

            var made = stripe.Add_NeedsGate(new LockCoordinator(one.Kind, stripe, one.Keys, one.Terms));
            caller = new Caller(TimeSpan.Zero, OnConflict.ReturnNull, CancellationToken.None);
            made.Join_NeedsGate(caller, one.Terms, asksOnce: true);
            return made;
        }
    }

    /// <summary>
    /// Adds a waiter if this process already holds or waits for the lock. Returns false if it doesn't, or if the name is in use for
    /// a different lock type.
    /// </summary>
    public bool TryJoin(RedisLock one, Waiter waiter)
    {
        LockCoordinator? coordinator;
        Step joined;
        var stripe = StripeOf(one.Name);
        lock (stripe.Gate)
        {
            coordinator = TryFind_NeedsGate(stripe, one.Kind, one.Name);
            if (coordinator is not null && coordinator.IsFor(one.Kind))
                joined = coordinator.Join_NeedsGate(waiter, one.Terms, asksOnce: false);
            else if (one.Kind.HasPermitQueue && stripe.FindQueue_NeedsGate(one.Kind, one.Name) is { } queue)
                joined = queue.Join_NeedsGate(waiter, one.Kind, one.Terms, out coordinator);
            else
                return false;
        }

        coordinator.Do(joined);
        return true;
    }

    /// <summary>Returns whether this process already has a shared coordinator for the lock. If so, a new caller must go through that coordinator.</summary>
    public bool Contends(LockName name)
    {
        var stripe = StripeOf(name);
        lock (stripe.Gate)
        {
            ObjectDisposedException.ThrowIf(_closed, typeof(ILockProvider));
            return stripe.Shared.ContainsKey(name);
        }
    }

    /// <summary>Adds a coordinator for a lease ID that already holds the lock in Redis, and returns its lease.</summary>
    public RedisLease Adopt(LockKind kind, LockKeys keys, LeaseTerms terms, string leaseId, TimeSpan until, FencingToken token)
    {
        var stripe = StripeOf(keys.Name);
        var made = new LockCoordinator(kind, stripe, keys, terms);
        lock (stripe.Gate)
            stripe.Add_NeedsGate(made);
        return made.Adopt(leaseId, until, token);
    }

    /// <summary>Returns the active lock entries that have a lease.</summary>
    public List<Hold> Holds()
    {
        var holds = new List<Hold>();
        foreach (var stripe in _stripes)
        {
            lock (stripe.Gate)
            {
                foreach (var coordinator in stripe.Shared.Values.Concat(stripe.Others))
                {
                    if (coordinator.Hold_NeedsGate() is { Lease: not null, HasEnded: false } hold)
                        holds.Add(hold);
                }
            }
        }

        return holds;
    }

    /// <summary>Closes the table, which fails all waiters and rejects new calls.</summary>
    /// <param name="why">The reason, as a clause that completes an exception message.</param>
    public void Close(string why = "the provider was closed")
    {
        _closed = true;
        var failure = new StoreFailure(why, mayHaveRun: false, innerException: null) { IsLasting = true };
        foreach (var stripe in _stripes)
        {
            PermitQueue[] queues;
            LockCoordinator[] coordinators;
            lock (stripe.Gate)
            {
                queues = [.. stripe.Queues.Values];
                coordinators = [.. stripe.Shared.Values, .. stripe.Others];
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
    public async Task EmptiedAsync()
    {
        foreach (var stripe in _stripes)
        {
            Task emptied;
            lock (stripe.Gate)
                emptied = stripe.EmptiedAsync_NeedsGate();
            await emptied.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Waits like <see cref="EmptiedAsync"/>, and then also waits for the cleanup of all abandoned IDs. Call this method once per provider.
    /// </summary>
    public async Task SettledAsync()
    {
        await EmptiedAsync().ConfigureAwait(false);
        await _services.Host.Abandoned.WaitForAllAsync().ConfigureAwait(false);
        await _services.LeftAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the coordinator that represents all callers in the process, or null if there's none.</summary>
    /// <exception cref="LockUnavailableException">The name is in use for a different lock type.</exception>
    private LockCoordinator? Find_NeedsGate(Stripe stripe, LockKind kind, LockName name)
    {
        var coordinator = TryFind_NeedsGate(stripe, kind, name);
        coordinator?.ThrowIfNotFor(kind);
        return coordinator;
    }

    /// <summary>
    /// Returns the coordinator that represents all callers in the process, even if it's for a different lock type, or null if there's none.
    /// </summary>
    private LockCoordinator? TryFind_NeedsGate(Stripe stripe, LockKind kind, LockName name)
    {
        ObjectDisposedException.ThrowIf(_closed, typeof(ILockProvider));
        return kind.IsSharedInProcess ? stripe.Shared.GetValueOrDefault(name) : null;
    }

    /// <summary>Adds a waiter, and creates the coordinator if needed. Run the returned step after releasing the gate.</summary>
    private static Step Join_NeedsGate(
        Stripe stripe, LockKind kind, LockKeys keys, LeaseTerms terms, Waiter waiter, bool asksOnce, [NotNull] ref LockCoordinator? coordinator)
    {
        // A caller that doesn't wait gets a separate coordinator, because only Redis knows whether a permit is available.
        if (kind.HasPermitQueue && !asksOnce)
            return stripe.QueueOf_NeedsGate(kind, keys).Join_NeedsGate(waiter, kind, terms, out coordinator);

        var isNew = coordinator is null;
        coordinator ??= stripe.Add_NeedsGate(new LockCoordinator(kind, stripe, keys, terms));
        var joined = coordinator.Join_NeedsGate(waiter, terms, asksOnce);
        return isNew ? coordinator.Begin_NeedsGate() : joined;
    }

    private Stripe StripeOf(LockName name) => _stripes[name.GetHashCode() & (_stripes.Length - 1)];
}
