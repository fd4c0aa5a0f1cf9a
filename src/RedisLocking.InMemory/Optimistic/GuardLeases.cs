using RedisLocking.Leases;

namespace RedisLocking.Optimistic;

/// <summary>Collects the leases that a transaction compares or uses as lifetimes.</summary>
internal static class GuardLeases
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
        return leases.FirstOrDefault(lease => lease.Table != first.Table) is { } other
            ? throw new ArgumentException(
                $"The leases of '{first.Name}' and '{other.Name}' belong to two providers. A transaction can depend only on leases of one provider.", "request")
            : first.Table;
    }

    private static void Collect(TransactionRequest request, HashSet<InMemoryLease> leases)
    {
        var lifetimes = request.Then.Concat(request.Else).Select(item => item.Lifetime?.Lease);
        foreach (var lease in request.Comparisons.Select(item => item.Lease).Concat(lifetimes).OfType<ILockLease>())
        {
            leases.Add(lease as InMemoryLease
                ?? throw new ArgumentException(
                    $"The lease on lock '{lease.Name}' is a {lease.GetType().Name}. "
                    + $"A transaction in memory can depend only on leases of an {nameof(InMemoryLockProvider)}.",
                    nameof(request)));
        }

        foreach (var nested in request.Then.Concat(request.Else).Select(item => item.Transaction).OfType<TransactionRequest>())
            Collect(nested, leases);
    }
}
