using Medallion.Threading;
using RedisLocking.Core.Migration;
using RedisLocking.Locks;
using MedallionLock = Medallion.Threading.IDistributedLock;

namespace RedisLocking;

/// <summary>
/// The providers of DistributedLock on any <see cref="ILockProvider"/>: locks, readers and writers with upgrade, and
/// semaphores. Code that uses the interfaces of DistributedLock needs no change.
/// </summary>
/// <remarks>
/// The locks are those of the <see cref="ILockProvider"/>: <c>CreateLock("a")</c> and <c>locks.Mutex("a")</c> exclude
/// each other. Exceptions of RedisLocking that DistributedLock does not have pass through, such as
/// <see cref="LockUnavailableException"/> if the store does not answer.
/// </remarks>
public sealed class DistributedSynchronizationProvider : IDistributedLockProvider, IDistributedUpgradeableReaderWriterLockProvider, IDistributedSemaphoreProvider
{
    private readonly ILockProvider _locks;
    private readonly LeaseOptions? _options;
    private readonly TimeProvider _time;

    /// <summary>Creates the provider. It needs no disposal: <paramref name="locks"/> remains the caller's.</summary>
    /// <param name="locks">The provider of the locks.</param>
    /// <param name="options">The options of all leases. <see cref="LeaseOptions.Ttl"/> is the <c>Expiry</c> of DistributedLock, and is shortened to the provider's longest TTL. Null uses the provider's options.</param>
    /// <param name="timeProvider">
    /// The clock for the timeouts of upgradeable readers and for the expiry of handles that are never disposed, or null to use the system clock.
    /// </param>
    public DistributedSynchronizationProvider(ILockProvider locks, LeaseOptions? options = null, TimeProvider? timeProvider = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        _locks = locks;
        var features = RedisProviders.Adopt(locks);
        _options = options?.Ttl is { } expiry ? options with { Ttl = features.NearestTtl(expiry) } : options;
        _time = timeProvider ?? TimeProvider.System;
    }

    /// <summary>A lock with one holder at a time: <see cref="ILockProvider.Mutex"/>.</summary>
    /// <param name="name">Any text. If it is no valid <see cref="LockName"/>, the lock is named by its beginning and its hash.</param>
    public MedallionLock CreateLock(string name) => new MutexAdapter(_locks.Mutex(NameOf(name), _options), _time);

    /// <summary>Readers and writers: <see cref="ILockProvider.ReadLock"/> and <see cref="ILockProvider.WriteLock"/>.</summary>
    /// <inheritdoc cref="CreateLock"/>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name) => CreateUpgradeableReaderWriterLock(name);

    /// <summary>Readers and writers, and one reader at a time that can become the writer.</summary>
    /// <param name="name">Any text. An upgradeable reader also holds the mutex with this name and <c>/upgradeable</c> after it.</param>
    public IDistributedUpgradeableReaderWriterLock CreateUpgradeableReaderWriterLock(string name) => new ReaderWriterLockAdapter(_locks, NameOf(name), _options, _time);

    /// <summary>A lock that several callers can hold at a time: <see cref="ILockProvider.Semaphore"/>.</summary>
    /// <param name="name">Any text.</param>
    /// <param name="maxCount">1 or more. At most <see cref="ILockProvider.MaxPermits"/> callers hold the lock at a time.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="maxCount"/> is below 1.</exception>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount)
    {
        var lockName = NameOf(name);
        if (maxCount < 1)
            throw new ArgumentOutOfRangeException(nameof(maxCount), maxCount, $"The {nameof(maxCount)} of semaphore '{lockName}' must be 1 or more.");
        return new SemaphoreAdapter(_locks.Semaphore(lockName, Math.Min(maxCount, ILockProvider.MaxPermits), _options), maxCount, _time);
    }

    internal bool IsOn(ILockProvider locks) => _locks == locks;

    private static LockName NameOf(string name) => OldNames.ToLockName(name ?? throw new ArgumentNullException(nameof(name)));
}
