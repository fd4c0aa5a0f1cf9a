namespace RedisLocking;

/// <summary>Turns a reader into the writer and back, without a cast to <see cref="IReadWriteLease"/>.</summary>
public static class ReadWriteLeaseExtensions
{
    /// <summary>Same as <see cref="IReadWriteLease.TryUpgradeAsync"/>, for a lease that <see cref="ILockProvider.ReadLock"/> granted.</summary>
    /// <exception cref="InvalidOperationException">The lease is not a reader's.</exception>
    /// <inheritdoc cref="IReadWriteLease.TryUpgradeAsync"/>
    public static ValueTask<ILockLease?> TryUpgradeAsync(this ILockLease lease, TimeSpan wait, CancellationToken cancellationToken = default) =>
        Of(lease, "upgraded").TryUpgradeAsync(wait, cancellationToken);

    /// <summary>Same as <see cref="TryUpgradeAsync"/>, but throws instead of returning null.</summary>
    /// <exception cref="LockConflictException">
    /// Other readers did not leave within <paramref name="wait"/>, or one of them is already waiting to become the
    /// writer. The lease continues.
    /// </exception>
    /// <inheritdoc cref="TryUpgradeAsync"/>
    public static async ValueTask<ILockLease> UpgradeAsync(this ILockLease lease, TimeSpan wait, CancellationToken cancellationToken = default) =>
        await lease.TryUpgradeAsync(wait, cancellationToken).ConfigureAwait(false) ?? throw new LockConflictException(lease.Name, wait);

    /// <summary>Same as <see cref="IReadWriteLease.DowngradeAsync"/>, for a lease that <see cref="ILockProvider.WriteLock"/> granted.</summary>
    /// <exception cref="InvalidOperationException">The lease is not a writer's.</exception>
    /// <inheritdoc cref="IReadWriteLease.DowngradeAsync"/>
    public static ValueTask<ILockLease> DowngradeAsync(this ILockLease lease, CancellationToken cancellationToken = default) =>
        Of(lease, "downgraded").DowngradeAsync(cancellationToken);

    private static IReadWriteLease Of(ILockLease lease, string what)
    {
        ArgumentNullException.ThrowIfNull(lease);
        if (lease is not IReadWriteLease && lease.Parts is [_])
            throw new InvalidOperationException($"The lease of lock '{lease.Name}' is shared with an outer call, so it cannot be {what} here. Let the outer call take the mode that the work needs.");
        return lease as IReadWriteLease
            ?? throw new InvalidOperationException($"The lease of lock '{lease.Name}' cannot be {what}: only one that {nameof(ILockProvider.ReadLock)} or {nameof(ILockProvider.WriteLock)} granted can.");
    }
}
