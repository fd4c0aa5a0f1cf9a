using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>
/// Takes several locks together: all of them, or none. First it tries to take all at once, and keeps none if one is held.
/// If the caller is willing to wait, it then takes them one after the other in the order of their names. Two callers
/// therefore neither deadlock nor both fail because of each other.
/// </summary>
internal abstract class JointLock : DistributedLock
{
    private readonly TimeProvider _time;

    /// <exception cref="ArgumentException">A lock occurs twice.</exception>
    protected JointLock(DistributedLock[] locks, TimeProvider time)
        : base(locks[0].Name)
    {
        Locks = locks;
        _time = time;
        Order = InOrderOfNames(locks);
        for (var place = 1; place < Order.Length; place++)
        {
            if (locks[Order[place]].Name is var name && name == locks[Order[place - 1]].Name)
                throw new ArgumentException($"Lock '{name}' occurs twice in AllOf. Pass each lock once.", nameof(locks));
        }
    }

    /// <summary>The locks in the order in which the caller named them.</summary>
    public DistributedLock[] Locks { get; }

    public override IEnumerable<LockName> Names => Order.Select(index => Locks[index].Name);

    public override FlowRules Rules => Locks[0].Rules;

    /// <summary>The indices of the locks in the order in which they are taken.</summary>
    protected int[] Order { get; }

    public override bool IsLockOf(LockLease lease) => Array.Exists(Locks, part => part.IsLockOf(lease));

    public override void CheckRecursion(TimeSpan wait)
    {
        foreach (var part in Locks)
            part.CheckRecursion(wait);
    }

    /// <summary>
    /// Releases locks after a conflict, a cancellation or a failure. Callers wait for the release, so that no other
    /// caller waits for unused locks.
    /// </summary>
    /// <param name="leases">The leases in the order in which the caller named the locks.</param>
    /// <param name="order">The order in which the locks are taken, as indices.</param>
    /// <param name="taken">How many were taken.</param>
    public static Task GiveBackAsync(ILockLease[] leases, int[] order, int taken)
    {
        var released = new Task[taken];
        for (var index = 0; index < taken; index++)
            released[index] = LockLease.GiveBackAsync(leases[order[index]]).AsTask();
        return Task.WhenAll(released);
    }

    protected override ILockLease?[]? FindSharedParts()
    {
        if (!Array.Exists(Locks, static part => part.SharesHeld))
            return null;
        var shared = Array.ConvertAll(Locks, static part => part.FindShared());
        return Array.Exists(shared, static lease => lease is not null) ? shared : null;
    }

    protected override ValueTask<ILockLease?> AcquireSharingAsync(ILockLease?[] shared, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        foreach (var part in Locks.Where((_, index) => shared[index] is null))
            part.ThrowIfAgainstRules(wait);
        return FlowEntry.Add().CompleteAsync(AcquireOthersAsync(shared, wait, onConflict, cancellationToken));
    }

    protected override async ValueTask<ILockLease?> AcquireCoreAsync(TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        var budget = new WaitBudget(_time, wait);
        var attempt = wait == TimeSpan.Zero
            ? await TakeAllAsync(cancellationToken).ConfigureAwait(false)
            : await TakeAllBeforeWaitAsync(budget, cancellationToken).ConfigureAwait(false) ?? await TakeInOrderAsync(budget, onConflict, cancellationToken).ConfigureAwait(false);
        return attempt.ToLease(Order, wait, onConflict);
    }

    /// <summary>Returns null if the caller must wait, because a lock is held or the store is away for a moment.</summary>
    protected async ValueTask<JointAttempt?> TakeAllBeforeWaitAsync(WaitBudget wait, CancellationToken cancellationToken)
    {
        try
        {
            return await TakeAllAsync(cancellationToken).ConfigureAwait(false) is { Leases: not null } granted ? granted : null;
        }
        catch (LockUnavailableException failure) when (wait.Left != TimeSpan.Zero && Locks[0].WaitsOut(failure))
        {
            return null;
        }
    }

    /// <summary>Takes all locks if all of them are free now. Otherwise takes none.</summary>
    protected abstract ValueTask<JointAttempt> TakeAllAsync(CancellationToken cancellationToken);

    /// <summary>Takes the locks one after the other without waiting: all of them, or none.</summary>
    protected ValueTask<JointAttempt> TakeInOrderAsync(CancellationToken cancellationToken) =>
        TakeInOrderAsync(new WaitBudget(_time, TimeSpan.Zero), OnConflict.Throw, cancellationToken);

    private async ValueTask<ILockLease?> AcquireOthersAsync(ILockLease?[] shared, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken) =>
        (await TakeInOrderAsync(new WaitBudget(_time, wait), onConflict, cancellationToken, shared).ConfigureAwait(false)).ToLease(Order, wait, onConflict);

    private async ValueTask<JointAttempt> TakeInOrderAsync(WaitBudget wait, OnConflict onConflict, CancellationToken cancellationToken, ILockLease?[]? shared = null)
    {
        var leases = new ILockLease[Order.Length];
        var taken = 0;
        try
        {
            for (; taken < Order.Length; taken++)
            {
                var index = Order[taken];
                if ((shared?[index] ?? await Locks[index].AcquirePartAsync(wait.Left, onConflict, cancellationToken).ConfigureAwait(false)) is not { } lease)
                    return JointAttempt.Conflict(Locks[index].Name, null);
                leases[index] = lease;
                FlowLeases.Lend(lease);
            }

            return JointAttempt.Granted(leases);
        }
        catch (LockConflictException conflict)
        {
            return JointAttempt.Conflict(conflict.Name, conflict.RetryAfter) with { Deadlock = conflict as LockDeadlockException };
        }
        finally
        {
            if (taken < Order.Length)
                await GiveBackAsync(leases, Order, taken).ConfigureAwait(false);
        }
    }

    private static int[] InOrderOfNames(DistributedLock[] locks)
    {
        var order = new int[locks.Length];
        var isSorted = true;
        for (var index = 0; index < order.Length; index++)
        {
            order[index] = index;
            isSorted &= index == 0 || NameOrder.Compare(locks[index - 1].Name.Value, locks[index].Name.Value) <= 0;
        }

        if (isSorted)
            return order;
        if (order.Length == 2)
            Array.Reverse(order);
        else
            Sort(order, locks);
        return order;
    }

    // A separate method, because the closure would otherwise be allocated at the start of the calling method even if it
    // is not needed.
    private static void Sort(int[] order, DistributedLock[] locks) =>
        Array.Sort(order, (left, right) => NameOrder.Compare(locks[left].Name.Value, locks[right].Name.Value));
}
