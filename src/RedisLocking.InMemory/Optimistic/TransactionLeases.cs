using RedisLocking.Leases;

namespace RedisLocking.Optimistic;

/// <summary>Collects the leases that a transaction compares or uses as lifetimes.</summary>
internal static class TransactionLeases
{
    /// <exception cref="ArgumentException">A lease does not belong to an <see cref="InMemoryLockProvider"/>.</exception>
    public static IReadOnlyCollection<InMemoryLease> GetLeases(TransactionRequest request)
    {
        var leases = new HashSet<InMemoryLease>();
        Collect(request, leases);
        return leases;
    }

    /// <summary>Returns the table that all of the leases belong to.</summary>
    /// <exception cref="ArgumentException">The leases belong to multiple providers.</exception>
    public static ILeaseTable GetTable(IReadOnlyCollection<InMemoryLease> leases)
    {
        var first = leases.First();
        var other = leases.FirstOrDefault(lease => lease.Table != first.Table);
        if (other is not null)
        {
            throw new ArgumentException(
                $"The leases on '{first.Name}' and '{other.Name}' belong to different providers. All leases in a transaction must belong to one provider.",
                "request");
        }

        return first.Table;
    }

    private static void Collect(TransactionRequest request, HashSet<InMemoryLease> leases)
    {
        var comparedLeases = request.Comparisons.Select(comparison => comparison.Lease);
        var lifetimeLeases = request.Then.Concat(request.Else).Select(operation => operation.Lifetime?.Lease);
        foreach (var lease in comparedLeases.Concat(lifetimeLeases).OfType<ILockLease>())
        {
            if (lease is not InMemoryLease inMemoryLease)
            {
                throw new ArgumentException(
                    $"The lease on lock '{lease.Name}' is a {lease.GetType().Name}. "
                    + $"A transaction of an in-memory store can depend only on leases of an {nameof(InMemoryLockProvider)}.",
                    nameof(request));
            }

            leases.Add(inMemoryLease);
        }

        foreach (var nested in request.Then.Concat(request.Else).Select(operation => operation.Transaction).OfType<TransactionRequest>())
            Collect(nested, leases);
    }
}
