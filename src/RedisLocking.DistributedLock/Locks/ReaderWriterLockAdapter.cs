using Medallion.Threading;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Threads;
using RedisLocking.Handles;

namespace RedisLocking.Locks;

/// <summary>Represents a reader-writer lock that allows one upgradeable reader at a time.</summary>
internal sealed class ReaderWriterLockAdapter : IDistributedUpgradeableReaderWriterLock
{
    private readonly ILockProvider _locks;
    private readonly LeaseOptions? _options;
    private readonly IDistributedLock _readLock;
    private readonly IDistributedLock _writeLock;
    private readonly TimeProvider _time;

    public ReaderWriterLockAdapter(ILockProvider locks, LockName name, LeaseOptions? options, TimeProvider time)
    {
        _locks = locks;
        _options = options;
        _time = time;
        _readLock = locks.ReadLock(name, options);
        _writeLock = locks.WriteLock(name, options);
    }

    public string Name => OldNames.GetOriginalName(_readLock.Name);

    // In RedisLocking, any reader can request an upgrade. In DistributedLock, upgradeable readers exclude each other, so that an upgrade never
    // fails because of a competing one. This mutex provides that exclusion.
    private IDistributedLock UpgradeMutex => _locks.Mutex(OldNames.ToLockName(Name + "/upgradeable"), _options);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireReadLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Acquisition.TryAcquireAsync(_readLock, _time, timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireReadLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Acquisition.AcquireAsync(_readLock, _time, timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireWriteLockAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Acquisition.TryAcquireAsync(_writeLock, _time, timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireWriteLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Acquisition.AcquireAsync(_writeLock, _time, timeout, cancellationToken);

    public ValueTask<IDistributedLockUpgradeableHandle?> TryAcquireUpgradeableReadLockAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default)
    {
        Acquisition.ThrowIfOutOfRange(timeout);
        return TryAcquireUpgradeableCoreAsync(new WaitBudget(_time, timeout), cancellationToken);
    }

    public ValueTask<IDistributedLockUpgradeableHandle> AcquireUpgradeableReadLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default)
    {
        var wait = timeout ?? Timeout.InfiniteTimeSpan;
        return ThrowIfNotAcquiredAsync(TryAcquireUpgradeableReadLockAsync(wait, cancellationToken), wait);
    }

    public IDistributedSynchronizationHandle? TryAcquireReadLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => TryAcquireReadLockAsync(timeout, cancellationToken));

    public IDistributedSynchronizationHandle AcquireReadLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => AcquireReadLockAsync(timeout, cancellationToken));

    public IDistributedSynchronizationHandle? TryAcquireWriteLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => TryAcquireWriteLockAsync(timeout, cancellationToken));

    public IDistributedSynchronizationHandle AcquireWriteLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => AcquireWriteLockAsync(timeout, cancellationToken));

    public IDistributedLockUpgradeableHandle? TryAcquireUpgradeableReadLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => TryAcquireUpgradeableReadLockAsync(timeout, cancellationToken));

    public IDistributedLockUpgradeableHandle AcquireUpgradeableReadLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        BlockedThread.Wait(() => AcquireUpgradeableReadLockAsync(timeout, cancellationToken));

    // Acquire the mutex first. A caller that held the read lock while waiting for the mutex would prevent the mutex holder from upgrading.
    private async ValueTask<IDistributedLockUpgradeableHandle?> TryAcquireUpgradeableCoreAsync(WaitBudget timeout, CancellationToken cancellationToken)
    {
        try
        {
            var mutexLease = await UpgradeMutex.TryAcquireAsync(timeout.Total, cancellationToken).ConfigureAwait(false);
            if (mutexLease is null)
                return null;

            IReadWriteLease? reader = null;
            try
            {
                reader = await TryAcquireReaderAsync(timeout.Remaining, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                if (reader is null)
                    await mutexLease.DisposeAsync().ConfigureAwait(false);
            }

            return reader is null ? null : new UpgradeableHandle(mutexLease, reader, _time);
        }
        catch (LockHeldByFlowException held)
        {
            throw new DeadlockException(held.Message, held);
        }
    }

    private async ValueTask<IReadWriteLease?> TryAcquireReaderAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        var reader = await _readLock.TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false);
        if (reader is null or IReadWriteLease)
            return (IReadWriteLease?)reader;

        await reader.DisposeAsync().ConfigureAwait(false);
        throw new NotSupportedException(
            $"Cannot acquire an upgradeable read lock on '{_readLock.Name}' because {_locks.GetType().Name} does not support upgrades.");
    }

    private async ValueTask<IDistributedLockUpgradeableHandle> ThrowIfNotAcquiredAsync(
        ValueTask<IDistributedLockUpgradeableHandle?> acquire, TimeSpan timeout)
    {
        var handle = await acquire.ConfigureAwait(false);
        return handle ?? throw Acquisition.CreateWaitException(_readLock.Name, timeout);
    }
}
