namespace RedisLocking.Leases;

/// <summary>Records that an async flow runs under a lease. Flows that branch off share this object, so they see when it ends.</summary>
internal sealed class HeldLease(Func<(ILockLease? Lease, IReadOnlyList<ILockLease> Parts)> current, HeldLease? around) : IDisposable
{
    private volatile bool _hasEnded;

    /// <summary>Null before the flow has a lease, and after it has left the lease.</summary>
    public ILockLease? Lease => Current.Lease;

    public HeldLease? Around => around;

    /// <summary>Empty without a lease.</summary>
    public IEnumerable<ILockLease> Leases => Current is not ({ } held, var parts) ? [] : parts.Count == 0 ? [held] : parts;

    private (ILockLease? Lease, IReadOnlyList<ILockLease> Parts) Current => _hasEnded ? (null, []) : current();

    public ILockLease? Find(LockName name)
    {
        if (Current is not ({ } held, var parts))
            return null;
        if (parts.Count == 0)
            return held.Name == name ? held : null;

        foreach (var part in parts)
        {
            if (part.Name == name)
                return part;
        }

        return null;
    }

    public void Dispose()
    {
        _hasEnded = true;
        LockLeaseAccessor.Leave(this);
    }
}
