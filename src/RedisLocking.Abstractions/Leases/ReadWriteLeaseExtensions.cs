namespace RedisLocking;

/// <summary>Provides extension methods that upgrade and downgrade a lease without a cast to <see cref="IReadWriteLease"/>.</summary>
public static class ReadWriteLeaseExtensions
{
    /// <summary>
    /// Tries to upgrade a lease of <see cref="ILockProvider.ReadLock"/> to a write lease. See
    /// <see cref="IReadWriteLease.TryUpgradeAsync"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">The lease isn't a read lease.</exception>
    /// <inheritdoc cref="IReadWriteLease.TryUpgradeAsync"/>
    public static ValueTask<ILockLease?> TryUpgradeAsync(this ILockLease lease, TimeSpan wait, CancellationToken cancellationToken = default) =>
        AsReadWriteLease(lease, "upgraded").TryUpgradeAsync(wait, cancellationToken);

    /// <summary>Upgrades a read lease to a write lease like <see cref="TryUpgradeAsync"/>, but throws instead of returning null.</summary>
    /// <param name="lease">The read lease.</param>
    /// <param name="wait">The maximum time to wait. Specify zero to try once, or <see cref="Timeout.InfiniteTimeSpan"/> to wait indefinitely.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait. The read lease remains valid.</param>
    /// <returns>The write lease, which has a new ID and a greater fencing token.</returns>
    /// <exception cref="LockConflictException">
    /// Other readers didn't release the lock within <paramref name="wait"/>, or another reader is already waiting to upgrade. The lease
    /// remains valid.
    /// </exception>
    /// <inheritdoc cref="TryUpgradeAsync"/>
    public static async ValueTask<ILockLease> UpgradeAsync(this ILockLease lease, TimeSpan wait, CancellationToken cancellationToken = default)
    {
        var upgraded = await lease.TryUpgradeAsync(wait, cancellationToken).ConfigureAwait(false);
        return upgraded ?? throw new LockConflictException(lease.Name, wait);
    }

    /// <summary>
    /// Downgrades a lease of <see cref="ILockProvider.WriteLock"/> to a read lease. See <see cref="IReadWriteLease.DowngradeAsync"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">The lease isn't a write lease.</exception>
    /// <inheritdoc cref="IReadWriteLease.DowngradeAsync"/>
    public static ValueTask<ILockLease> DowngradeAsync(this ILockLease lease, CancellationToken cancellationToken = default) =>
        AsReadWriteLease(lease, "downgraded").DowngradeAsync(cancellationToken);

    private static IReadWriteLease AsReadWriteLease(ILockLease lease, string operation)
    {
        ArgumentNullException.ThrowIfNull(lease);
        if (lease is IReadWriteLease readWriteLease)
            return readWriteLease;

        // A shared lease (LeaseOptions.ShareHeld) has exactly one part, which is the lease of the outer call.
        var isShared = lease.Parts is [_];
        if (isShared)
        {
            throw new InvalidOperationException(
                $"The lease on lock '{lease.Name}' is shared with an outer call, so it cannot be {operation} here. "
                + "Acquire the lock in the required mode in the outer call.");
        }

        throw new InvalidOperationException(
            $"The lease on lock '{lease.Name}' cannot be {operation}, "
            + $"because it was not acquired with {nameof(ILockProvider.ReadLock)} or {nameof(ILockProvider.WriteLock)}.");
    }
}
