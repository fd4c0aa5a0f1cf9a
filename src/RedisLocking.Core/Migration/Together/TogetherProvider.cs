using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Jobs;

namespace RedisLocking.Core.Migration.Together;

/// <summary>
/// Acquires every lock in both RedisLocking and the old library (the one that the application is migrating from), so that it excludes processes that use
/// only one of them.
/// </summary>
/// <remarks>
/// <para>
/// All processes acquire locks in the same order: by name, and for each name first in RedisLocking and then in the old library. A process that
/// uses only one library acquires a subset of these locks in the same order. Processes therefore can't deadlock, even during a rolling deployment.
/// </para>
/// <para>
/// The RedisLocking lock comes first because it has a queue. Only the caller that holds it polls the old lock, which has no queue.
/// </para>
/// <para>Elections, jobs, sessions, detached leases and MinHold aren't supported, because the old libraries have no equivalent.</para>
/// </remarks>
internal sealed class TogetherProvider(ILockProvider inner, IOldLibrary old, TimeProvider time, ILoggerFactory? loggerFactory) : ILockProvider, IServiceProvider
{
    private readonly ILockProvider _inner = PrepareForMigration(inner);

    public FlowRules Rules { get; } = new();

    public TimeProvider Time => time;

    public ILogger Logger { get; } = loggerFactory?.CreateLogger(TogetherLog.Category) ?? NullLogger.Instance;

    public IDistributedLock Mutex(LockName name, LeaseOptions? options = null) =>
        CreateLock(_inner.Mutex(name, GetInnerOptions(name, options)), old.Mutex(name, options), isSemaphore: false, options);

    public IDistributedLock ReadLock(LockName name, LeaseOptions? options = null) =>
        CreateLock(_inner.ReadLock(name, GetInnerOptions(name, options)), old.ReadLock(name), isSemaphore: false, options);

    public IDistributedLock WriteLock(LockName name, LeaseOptions? options = null) =>
        CreateLock(_inner.WriteLock(name, GetInnerOptions(name, options)), old.WriteLock(name), isSemaphore: false, options);

    public IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null) =>
        CreateLock(_inner.Semaphore(name, permits, GetInnerOptions(name, options)), old.Semaphore(name, permits), isSemaphore: true, options);

    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks)
    {
        var parts = MultiLockParts.Flatten<TogetherLock, TogetherProvider>(locks, this, static (part, provider) => part.BelongsTo(provider));
        return parts is [var singleLock] ? singleLock : new TogetherMultiLock(parts, time);
    }

    public IElection Election(LockName name, LeaseOptions? options = null) => throw CreateUnsupportedException("Elections");

    public IDistributedJob Job(LockName name, JobOptions? options = null) => throw CreateUnsupportedException("Jobs");

    public IDetachedLease Attach(LeaseHandle handle) => throw CreateUnsupportedException("Detached leases");

    public ValueTask<ILockSession> OpenSessionAsync(TimeSpan ttl, CancellationToken cancellationToken = default) =>
        throw CreateUnsupportedException("Sessions");

    public ValueTask<ILockSession> OpenSessionAsync(CancellationToken cancellationToken = default) => throw CreateUnsupportedException("Sessions");

    public object? GetService(Type serviceType)
    {
        if (serviceType == typeof(TogetherProvider))
            return this;

        return (_inner as IServiceProvider)?.GetService(serviceType);
    }

    private static NotSupportedException CreateUnsupportedException(string feature) =>
        new($"{feature} are not supported with TogetherWith, because the old library has no equivalent. Remove TogetherWith before you use them.");

    private static ILockProvider PrepareForMigration(ILockProvider locks)
    {
        AdapterProviders.PrepareForMigration(locks);
        return locks;
    }

    // ShareHeld is removed from the inner lock's options, because the TogetherLock implements it.
    private static LeaseOptions? GetInnerOptions(LockName name, LeaseOptions? options) => options switch
    {
        { MinHold.Ticks: > 0 } => throw new NotSupportedException(
            $"Cannot use MinHold for lock '{name}' because the old library releases its lock immediately. Remove TogetherWith before you set MinHold."),
        { ShareHeld: true } => options with { ShareHeld = false },
        _ => options,
    };

    private TogetherLock CreateLock(IDistributedLock innerLock, IOldLock oldLock, bool isSemaphore, LeaseOptions? options) =>
        new(innerLock, oldLock, isSemaphore, this) { SharesHeld = options is { ShareHeld: true } };
}
