using Medallion.Threading;
using RedisLocking.Core.Threads;
using RedisLocking.Locks;

namespace RedisLocking.Handles;

/// <summary>Represents a read lock that can be upgraded to a write lock.</summary>
internal sealed class UpgradeableHandle : SynchronizationHandle, IDistributedLockUpgradeableHandle
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly ILockLease _mutexLease;

    // The read lease, or null after the upgrade.
    private IReadWriteLease? _reader;

    // The read lease before the upgrade, and the write lease after it.
    private ILockLease _current;

    /// <summary>Initializes a handle that owns both leases.</summary>
    /// <param name="mutexLease">The lease on the mutex that excludes other upgradeable readers.</param>
    /// <param name="reader">The read lease, which an upgrade replaces.</param>
    /// <param name="time">The clock that measures the TTL if the handle is never disposed.</param>
    public UpgradeableHandle(ILockLease mutexLease, IReadWriteLease reader, TimeProvider time)
        : base(time)
    {
        _mutexLease = mutexLease;
        _reader = reader;
        _current = reader;
        ForwardLoss(mutexLease);
        ForwardLoss(reader);
    }

    protected override ILockLease Lease => _current;

    // An upgrade creates a new lease with a new cancellation token, but callers continue to use the one that they obtained before the upgrade.
    protected override CancellationToken Lost => _lost.Token;

    public ValueTask<bool> TryUpgradeToWriteLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default)
    {
        Acquisition.ThrowIfOutOfRange(timeout);
        ObjectDisposedException.ThrowIf(IsDisposed, this);
        var reader = Volatile.Read(ref _reader)
            ?? throw new InvalidOperationException($"The handle of lock '{_current.Name}' has already been upgraded to a write lock.");
        return TryUpgradeCoreAsync(reader, timeout, cancellationToken);
    }

    public ValueTask UpgradeToWriteLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        var wait = timeout ?? Timeout.InfiniteTimeSpan;
        return ThrowIfNotUpgradedAsync(TryUpgradeToWriteLockAsync(wait, cancellationToken), wait);
    }

    public bool TryUpgradeToWriteLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => TryUpgradeToWriteLockAsync(timeout, cancellationToken));

    public void UpgradeToWriteLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => UpgradeToWriteLockAsync(timeout, cancellationToken));

    protected override async ValueTask ReleaseAsync()
    {
        ILockLease current;
        lock (_gate)
            current = _current;
        await current.DisposeAsync().ConfigureAwait(false);
        await _mutexLease.DisposeAsync().ConfigureAwait(false);
    }

    private async ValueTask<bool> TryUpgradeCoreAsync(IReadWriteLease reader, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var writer = await reader.TryUpgradeAsync(timeout, cancellationToken).ConfigureAwait(false);
        if (writer is null)
            return false;

        bool isDisposed;
        lock (_gate)
        {
            _reader = null;
            _current = writer;
            isDisposed = IsDisposed;
        }

        if (isDisposed)
        {
            // The handle was disposed during the upgrade, and the disposal might have released only the read lease.
            await writer.DisposeAsync().ConfigureAwait(false);
            ObjectDisposedException.ThrowIf(isDisposed, this);
        }

        ForwardLoss(writer);
        return true;
    }

    private async ValueTask ThrowIfNotUpgradedAsync(ValueTask<bool> upgrade, TimeSpan timeout)
    {
        var isUpgraded = await upgrade.ConfigureAwait(false);
        if (!isUpgraded)
            throw Acquisition.CreateWaitException(_current.Name, timeout);
    }

    private void ForwardLoss(ILockLease lease) =>
        lease.Lost.UnsafeRegister(static lost => ((CancellationTokenSource)lost!).Cancel(), _lost);
}
