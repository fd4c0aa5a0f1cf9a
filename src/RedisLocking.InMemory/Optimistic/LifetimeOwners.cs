using RedisLocking.Acquisition;
using RedisLocking.Leases;
using RedisLocking.Sessions;

namespace RedisLocking.Optimistic;

/// <summary>Finds the leases and sessions that the entries of a transaction are bound to. The caller must not hold a gate.</summary>
internal static class LifetimeOwners
{
    /// <summary>Returns the owner of each lifetime. Detached leases that no longer exist are omitted.</summary>
    /// <exception cref="ArgumentException">A lease or a session does not belong to an <see cref="InMemoryLockProvider"/>.</exception>
    public static IReadOnlyDictionary<Lifetime, ILifetimeOwner> FindAll(TransactionRequest request)
    {
        var owners = new Dictionary<Lifetime, ILifetimeOwner>();
        Collect(request, owners);
        return owners;
    }

    private static void Collect(TransactionRequest request, Dictionary<Lifetime, ILifetimeOwner> owners)
    {
        foreach (var operation in request.Then.Concat(request.Else))
        {
            if (operation.Transaction is { } nested)
                Collect(nested, owners);
            if (operation.Lifetime is { Ttl: null } lifetime && Find(lifetime) is { } owner)
                owners[lifetime] = owner;
        }
    }

    private static ILifetimeOwner? Find(Lifetime lifetime)
    {
        switch (lifetime)
        {
            case { Lease: InMemoryLease lease }:
                return lease;
            case { Session: InMemorySession session }:
                return session;
            case { DetachedLease: InMemoryDetachedLease lease }:
                return lease.FindHolder();
            default:
                var other = (object?)lifetime.Lease ?? (object?)lifetime.DetachedLease ?? lifetime.Session!;
                throw new ArgumentException(
                    $"The lifetime of an entry depends on a {other.GetType().Name}. "
                    + $"An entry of an in-memory store can be bound only to a lease or a session of an {nameof(InMemoryLockProvider)}.",
                    nameof(lifetime));
        }
    }
}
