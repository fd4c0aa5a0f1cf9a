using Medallion.Threading;
using RedisLocking.Core.Migration;
using RedisLocking.Locks;
using MedallionLock = Medallion.Threading.IDistributedLock;

namespace RedisLocking;

/// <summary>
/// Implements DistributedLock's providers for locks, upgradeable reader-writer locks and semaphores with any <see cref="ILockProvider"/>.
/// Code that uses the DistributedLock interfaces doesn't need to change.
/// </summary>
/// <remarks>
/// <para>
/// The adapter shares its locks with the <see cref="ILockProvider"/>, so <c>CreateLock("a")</c> and <c>locks.Mutex("a")</c> exclude each other.
/// RedisLocking exceptions that have no equivalent in DistributedLock are propagated, such as <see cref="LockUnavailableException"/> during an outage.
/// A handle that is garbage collected without being disposed keeps its lock for one more TTL.
/// </para>
/// <para>
/// A name that's empty, longer than 1,024 bytes or invalid Unicode is replaced with its first characters, <c>~redislocking-sha256:</c> and its
/// hash. An upgradeable reader also holds the mutex <c>name/upgradeable</c>.
/// </para>
/// </remarks>
public sealed class DistributedSynchronizationProvider
    : IDistributedLockProvider, IDistributedUpgradeableReaderWriterLockProvider, IDistributedSemaphoreProvider
{
    private readonly ILockProvider _locks;
    private readonly LeaseOptions? _options;
    private readonly TimeProvider _time;

    /// <summary>Initializes a new instance of the <see cref="DistributedSynchronizationProvider"/> class.</summary>
    /// <param name="locks">The lock provider. The caller remains responsible for disposing it.</param>
    /// <param name="options">
    /// The options for all leases, or null to use the provider's options. <see cref="LeaseOptions.Ttl"/> corresponds to DistributedLock's
    /// <c>Expiry</c>, and is limited to the provider's maximum TTL.
    /// </param>
    /// <param name="timeProvider">
    /// The clock for the timeouts of upgradeable readers and for the expiry of handles that are never disposed, or null to use the system clock.
    /// </param>
    public DistributedSynchronizationProvider(ILockProvider locks, LeaseOptions? options = null, TimeProvider? timeProvider = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        _locks = locks;
        var features = AdapterProviders.PrepareForMigration(locks);
        _options = options?.Ttl is { } expiry ? options with { Ttl = features.ClampTtl(expiry) } : options;
        _time = timeProvider ?? TimeProvider.System;
    }

    /// <summary>Creates an exclusive lock that is backed by <see cref="ILockProvider.Mutex"/>.</summary>
    /// <param name="name">Any string. If it isn't a valid <see cref="LockName"/>, the lock name is derived from its prefix and its hash.</param>
    public MedallionLock CreateLock(string name) => new MutexAdapter(_locks.Mutex(ToLockName(name), _options), _time);

    /// <summary>Creates a reader-writer lock that is backed by <see cref="ILockProvider.ReadLock"/> and <see cref="ILockProvider.WriteLock"/>.</summary>
    /// <inheritdoc cref="CreateLock"/>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name) => CreateUpgradeableReaderWriterLock(name);

    /// <summary>Creates a reader-writer lock in which one reader at a time can upgrade to a write lock.</summary>
    /// <param name="name">Any string. An upgradeable reader also holds the mutex that has this name with the suffix <c>/upgradeable</c>.</param>
    public IDistributedUpgradeableReaderWriterLock CreateUpgradeableReaderWriterLock(string name) =>
        new ReaderWriterLockAdapter(_locks, ToLockName(name), _options, _time);

    /// <summary>Creates a semaphore that is backed by <see cref="ILockProvider.Semaphore"/>.</summary>
    /// <param name="name">Any string.</param>
    /// <param name="maxCount">The maximum number of concurrent holders. The effective limit is at most <see cref="ILockProvider.MaxPermits"/>.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="maxCount"/> is less than 1.</exception>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount)
    {
        var lockName = ToLockName(name);
        if (maxCount < 1)
            throw new ArgumentOutOfRangeException(nameof(maxCount), maxCount, $"The {nameof(maxCount)} of semaphore '{lockName}' must be at least 1.");
        return new SemaphoreAdapter(_locks.Semaphore(lockName, Math.Min(maxCount, ILockProvider.MaxPermits), _options), maxCount, _time);
    }

    internal bool Uses(ILockProvider locks) => _locks == locks;

    private static LockName ToLockName(string name) => OldNames.ToLockName(name ?? throw new ArgumentNullException(nameof(name)));
}
