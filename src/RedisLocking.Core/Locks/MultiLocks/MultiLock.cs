using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>
/// Acquires multiple locks together, either all of them or none. It first tries to acquire all of them in one step, and holds none if one
/// is unavailable. If the caller specified a wait time, it then waits for them in name order. Two callers therefore can't
/// deadlock, and can't both fail because of each other. If a lock is lost while the others are awaited, it releases all of them and starts again.
/// </summary>
/// <remarks>
/// Each lock is a <em>part</em>. A part is <em>shared</em> if it has the <c>ShareHeld</c> option and reuses a lease that the caller already runs under. A
/// <see cref="WaitBudget"/> tracks how much of the caller's wait time remains.
/// </remarks>
internal abstract class MultiLock : DistributedLock
{
    // Limits the attempts if a part is lost every time, for example because acquiring the other locks takes longer than its MaxHold. A caller
    // with an infinite wait would otherwise acquire and release the locks forever.
    private const int MaxLostAttempts = 10;

    private readonly TimeProvider _time;

    /// <exception cref="ArgumentException">A lock occurs twice.</exception>
    protected MultiLock(DistributedLock[] locks, TimeProvider time)
        : base(locks[0].Name)
    {
        Locks = locks;
        _time = time;
        Order = SortIndexesByName(locks);
        for (var position = 1; position < Order.Length; position++)
        {
            var name = locks[Order[position]].Name;
            if (name == locks[Order[position - 1]].Name)
                throw new ArgumentException($"Lock '{name}' occurs twice in AllOf. Pass each lock once.", nameof(locks));
        }
    }

    /// <summary>Gets the locks in the order that the caller specified.</summary>
    public DistributedLock[] Locks { get; }

    public override IEnumerable<LockName> Names => Order.Select(index => Locks[index].Name);

    public override FlowRules Rules => Locks[0].Rules;

    /// <summary>Gets the indexes of the locks in acquisition order.</summary>
    protected int[] Order { get; }

    public override bool IsLockOf(LockLease lease) => Array.Exists(Locks, part => part.IsLockOf(lease));

    public override void CheckRecursion(TimeSpan wait)
    {
        foreach (var part in Locks)
            part.CheckRecursion(wait);
    }

    protected override ILockLease?[]? FindSharedParts()
    {
        if (!Array.Exists(Locks, static part => part.SharesHeld))
            return null;
        var shared = Array.ConvertAll(Locks, static part => part.FindShared());
        return Array.Exists(shared, static lease => lease is not null) ? shared : null;
    }

    protected override ValueTask<ILockLease?> AcquireWithSharedPartsAsync(
        ILockLease?[] shared, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        foreach (var part in Locks.Where((_, index) => shared[index] is null))
            part.EnforceFlowRules(wait);

        var entry = FlowEntry.Add();
        return entry.CompleteAsync(AcquireUntilAllAreHeldAsync(shared, wait, onConflict, cancellationToken));
    }

    protected override ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        AcquireUntilAllAreHeldAsync(shared: null, wait, onConflict, cancellationToken);

    /// <summary>Acquires each lock once within <paramref name="wait"/>. A lock can be lost again by the time that the last one is acquired.</summary>
    protected virtual async ValueTask<MultiLockAttempt> AttemptAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        if (wait == TimeSpan.Zero)
            return await TryAcquireAllAsync(cancellationToken).ConfigureAwait(false);

        var budget = new WaitBudget(_time, wait);
        var immediate = await TryAcquireAllBeforeWaitAsync(budget, cancellationToken).ConfigureAwait(false);
        if (immediate is not null)
            return immediate;
        return await AcquireInOrderAsync(budget, onConflict, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Acquires all locks if all of them are available; otherwise, acquires none.</summary>
    protected abstract ValueTask<MultiLockAttempt> TryAcquireAllAsync(CancellationToken cancellationToken);

    /// <summary>Acquires the locks one at a time without waiting. If one is unavailable, the others are released.</summary>
    protected ValueTask<MultiLockAttempt> AcquireInOrderAsync(CancellationToken cancellationToken) =>
        AcquireInOrderAsync(new WaitBudget(_time, TimeSpan.Zero), OnConflict.Throw, cancellationToken);

    /// <summary>
    /// Tries to acquire all locks in one step. Returns null if the caller must wait, because a lock is held or the store is temporarily
    /// unavailable.
    /// </summary>
    private async ValueTask<AcquiredParts?> TryAcquireAllBeforeWaitAsync(WaitBudget wait, CancellationToken cancellationToken)
    {
        try
        {
            var attempt = await TryAcquireAllAsync(cancellationToken).ConfigureAwait(false);
            return attempt.Value as AcquiredParts;
        }
        catch (LockUnavailableException failure) when (wait.Remaining != TimeSpan.Zero && Locks[0].ContinuesWaitingAfter(failure))
        {
            return null;
        }
    }

    /// <summary>Makes attempts until one ends with all locks held, or with a conflict. A loss at the end of the wait is reported as a conflict.</summary>
    /// <exception cref="LockLostException">A shared part was lost, or a part was lost in each of the allowed attempts.</exception>
    private async ValueTask<ILockLease?> AcquireUntilAllAreHeldAsync(
        ILockLease?[]? shared, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        var budget = new WaitBudget(_time, wait);
        var remaining = wait;
        for (var attemptCount = 1; ; attemptCount++)
        {
            var attempt = shared is null
                ? await AttemptAsync(remaining, onConflict, cancellationToken).ConfigureAwait(false)
                : await AcquireInOrderAsync(budget, onConflict, cancellationToken, shared).ConfigureAwait(false);
            if (attempt is MultiLockConflict conflict)
                return conflict.ReturnNullOrThrow(wait, onConflict);

            var acquired = (AcquiredParts)attempt.Value!;
            if (acquired.FindLostPart() is not { } lost)
                return acquired.ToLease(Order);

            // Waiting for the lost lock while holding the later ones would violate the name order, which prevents deadlocks.
            await ReleaseUnusedAsync(acquired.Leases, Order, Order.Length).ConfigureAwait(false);

            // A shared part belongs to the enclosing scope, so this call can't acquire it again.
            if (lost is SharedLease || attemptCount >= MaxLostAttempts)
                lost.ThrowIfLost();

            cancellationToken.ThrowIfCancellationRequested();
            remaining = budget.Remaining;
            if (remaining == TimeSpan.Zero)
                return new MultiLockConflict(lost.Name).ReturnNullOrThrow(wait, onConflict);
        }
    }

    /// <summary>
    /// Acquires the locks one at a time, and releases them again unless all are acquired. A lock that has a lease at its index in
    /// <paramref name="shared"/> uses that lease. A conflict is always returned as the result, but it includes the retry delay and any
    /// deadlock only if <paramref name="onConflict"/> is <see cref="OnConflict.Throw"/>.
    /// </summary>
    private async ValueTask<MultiLockAttempt> AcquireInOrderAsync(
        WaitBudget wait, OnConflict onConflict, CancellationToken cancellationToken, ILockLease?[]? shared = null)
    {
        var leases = new ILockLease[Order.Length];
        var acquiredCount = 0;
        try
        {
            for (; acquiredCount < Order.Length; acquiredCount++)
            {
                var index = Order[acquiredCount];
                var lease = shared?[index];
                if (lease is null)
                    lease = await Locks[index].AcquirePartAsync(wait.Remaining, onConflict, cancellationToken).ConfigureAwait(false);
                if (lease is null)
                    return new MultiLockConflict(Locks[index].Name);

                leases[index] = lease;

                // Deadlock detection must know that this caller holds the lease while it waits for the next lock.
                FlowLeases.AddToFlow(lease);
            }

            return new AcquiredParts(leases, WasSequential: true);
        }
        catch (LockConflictException conflict)
        {
            return MultiLockConflict.From(conflict);
        }
        finally
        {
            if (acquiredCount < Order.Length)
                await ReleaseUnusedAsync(leases, Order, acquiredCount).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Releases locks after a conflict, a cancellation or a failure. Callers wait for the release, so that no other
    /// caller waits for unused locks.
    /// </summary>
    /// <param name="leases">The leases in the order that the caller specified.</param>
    /// <param name="order">The indexes of the locks in acquisition order.</param>
    /// <param name="acquiredCount">The number of locks that were acquired.</param>
    private static Task ReleaseUnusedAsync(ILockLease[] leases, int[] order, int acquiredCount)
    {
        var released = new Task[acquiredCount];
        for (var index = 0; index < acquiredCount; index++)
            released[index] = LockLease.ReleaseUnusedAsync(leases[order[index]]).AsTask();
        return Task.WhenAll(released);
    }

    private static int[] SortIndexesByName(DistributedLock[] locks)
    {
        var order = new int[locks.Length];
        var isSorted = true;
        for (var index = 0; index < order.Length; index++)
        {
            order[index] = index;
            if (index > 0 && NameOrder.Compare(locks[index - 1].Name.Value, locks[index].Name.Value) > 0)
                isSorted = false;
        }

        if (isSorted)
            return order;
        if (order.Length == 2)
            Array.Reverse(order);
        else
            Sort(order, locks);
        return order;
    }

    // This is a separate method so that the caller allocates the closure only if sorting is necessary.
    private static void Sort(int[] order, DistributedLock[] locks) =>
        Array.Sort(order, (left, right) => NameOrder.Compare(locks[left].Name.Value, locks[right].Name.Value));
}
