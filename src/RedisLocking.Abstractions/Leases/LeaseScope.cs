namespace RedisLocking.Leases;

/// <summary>Records that an async flow runs under a lease. Child flows share this object, so they can detect when the scope is disposed.</summary>
/// <param name="getCurrent">Returns the flow's current lease, which is null while it has none, and the parts of that lease.</param>
/// <param name="parent">The enclosing scope, or null if there is none.</param>
internal sealed class LeaseScope(Func<(ILockLease? Lease, IReadOnlyList<ILockLease> Parts)> getCurrent, LeaseScope? parent) : IDisposable
{
    private volatile bool _isDisposed;

    /// <summary>Gets the lease, or null if the flow has no lease yet or this scope has been disposed.</summary>
    public ILockLease? Lease => Current.Lease;

    public LeaseScope? Parent => parent;

    /// <summary>Gets the individual leases, or an empty sequence if there is no lease.</summary>
    public IEnumerable<ILockLease> Leases
    {
        get
        {
            var (lease, parts) = Current;
            if (lease is null)
                return [];
            return parts.Count == 0 ? [lease] : parts;
        }
    }

    private (ILockLease? Lease, IReadOnlyList<ILockLease> Parts) Current => _isDisposed ? (null, []) : getCurrent();

    public ILockLease? Find(LockName name)
    {
        var (lease, parts) = Current;
        if (lease is null)
            return null;
        if (parts.Count == 0)
            return lease.Name == name ? lease : null;

        foreach (var part in parts)
        {
            if (part.Name == name)
                return part;
        }

        return null;
    }

    public void Dispose()
    {
        _isDisposed = true;
        LockLeaseAccessor.Leave(this);
    }
}
