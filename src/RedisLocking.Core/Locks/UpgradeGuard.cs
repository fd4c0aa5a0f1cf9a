namespace RedisLocking.Core.Locks;

/// <summary>Checks the arguments and the mode of an upgrade or a downgrade.</summary>
internal static class UpgradeGuard
{
    /// <exception cref="InvalidOperationException">The lease is already a write lease.</exception>
    /// <exception cref="NotSupportedException">The lease has a MinHold.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="wait"/> is negative.</exception>
    public static void CheckUpgrade(IReadWriteLease lease, TimeSpan wait)
    {
        if (lease.Mode != LockMode.Read)
            throw new InvalidOperationException($"The lease on lock '{lease.Name}' is already a write lease. Only a read lease can be upgraded.");
        ThrowIfMinHold(lease, "upgraded");
        if (wait < TimeSpan.Zero && wait != Timeout.InfiniteTimeSpan)
        {
            throw new ArgumentOutOfRangeException(
                nameof(wait), wait, $"The wait for the upgrade of lock '{lease.Name}' must be 0 or more, or Timeout.InfiniteTimeSpan.");
        }
    }

    /// <exception cref="InvalidOperationException">The lease is already a read lease.</exception>
    /// <exception cref="NotSupportedException">The lease has a MinHold.</exception>
    public static void CheckDowngrade(IReadWriteLease lease)
    {
        if (lease.Mode != LockMode.Write)
            throw new InvalidOperationException($"The lease on lock '{lease.Name}' is already a read lease. Only a write lease can be downgraded.");
        ThrowIfMinHold(lease, "downgraded");
    }

    private static void ThrowIfMinHold(IReadWriteLease lease, string operation)
    {
        if (lease is LockLease { Access.MinHold: not null })
        {
            throw new NotSupportedException(
                $"The lease on lock '{lease.Name}' has a MinHold, which applies to one mode, so it cannot be {operation}. "
                + "Acquire the lock without MinHold, or directly in the required mode.");
        }
    }
}
