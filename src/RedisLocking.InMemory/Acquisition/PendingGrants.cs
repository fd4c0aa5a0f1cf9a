using RedisLocking.Core.Locks;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

/// <summary>
/// Collects the waiters that acquired a lock under the table's gate, so that they can be notified after it's exited. There is usually at
/// most one, so the first is stored without allocating a list.
/// </summary>
internal struct PendingGrants
{
    private (LockWaiter Waiter, InMemoryLease Lease)? _first;
    private List<(LockWaiter Waiter, InMemoryLease Lease)>? _others;

    public void Add(LockWaiter waiter, InMemoryLease lease)
    {
        if (_first is null)
        {
            _first = (waiter, lease);
            return;
        }

        _others ??= [];
        _others.Add((waiter, lease));
    }

    /// <summary>Notifies the waiters in acquisition order.</summary>
    public readonly void Notify()
    {
        if (_first is not { } first)
            return;

        Notify(first);
        foreach (var next in _others ?? [])
            Notify(next);
    }

    private static void Notify((LockWaiter Waiter, InMemoryLease Lease) granted)
    {
        granted.Waiter.LeaseToUpgrade?.CompleteReplacement(granted.Lease);
        granted.Lease.StartMaxHoldTimer();
        granted.Waiter.Complete(LockAttempt.Acquired(granted.Lease));
    }
}
