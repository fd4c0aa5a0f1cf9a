using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Migration.Together;

/// <summary>
/// Takes every lock in RedisLocking and in the old library, so that processes with only one of them are excluded too.
/// </summary>
/// <remarks>
/// <para>
/// All processes take the locks in one order: by name, and under one name first ours and then the old one. A process that
/// has only one of the libraries takes a part of them in the same order. So no ring of waiting processes can form, also
/// while some of them are replaced.
/// </para>
/// <para>
/// Ours comes first because its waiters stand in a queue. Only the first of them, of all processes, tries the old lock,
/// which has no queue.
/// </para>
/// <para>Elections, sessions, detached leases and MinHold have no counterpart in the old libraries, so they are refused.</para>
/// </remarks>
internal sealed class TogetherProvider(ILockProvider ours, IOldLibrary old, TimeProvider time, ILoggerFactory? loggerFactory) : ILockProvider, IServiceProvider
{
    private readonly ILockProvider _ours = Adopted(ours);

    public FlowRules Rules { get; } = new();

    public TimeProvider Time => time;

    public ILogger Logger { get; } = loggerFactory?.CreateLogger(TogetherLog.Category) ?? NullLogger.Instance;

    public IDistributedLock Mutex(LockName name, LeaseOptions? options = null) =>
        Lock(_ours.Mutex(name, ForOurs(name, options)), old.Mutex(name, options), isSemaphore: false, options);

    public IDistributedLock ReadLock(LockName name, LeaseOptions? options = null) =>
        Lock(_ours.ReadLock(name, ForOurs(name, options)), old.ReadLock(name), isSemaphore: false, options);

    public IDistributedLock WriteLock(LockName name, LeaseOptions? options = null) =>
        Lock(_ours.WriteLock(name, ForOurs(name, options)), old.WriteLock(name), isSemaphore: false, options);

    public IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null) =>
        Lock(_ours.Semaphore(name, permits, ForOurs(name, options)), old.Semaphore(name, permits), isSemaphore: true, options);

    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks)
    {
        var parts = JointParts.Of<TogetherLock, TogetherProvider>(locks, this, static (part, provider) => part.IsOf(provider));
        return parts is [var only] ? only : new TogetherJointLock(parts, time);
    }

    public object? GetService(Type serviceType) => serviceType == typeof(TogetherProvider) ? this : (_ours as IServiceProvider)?.GetService(serviceType);

    private static ILockProvider Adopted(ILockProvider locks)
    {
        RedisProviders.Adopt(locks);
        return locks;
    }

    // The lock of both libraries applies ShareHeld.
    private static LeaseOptions? ForOurs(LockName name, LeaseOptions? options) => options switch
    {
        { MinHold.Ticks: > 0 } => throw new NotSupportedException($"Lock '{name}' cannot have a MinHold while the old library takes it too, because that library frees it at its release. Set MinHold when the migration has ended."),
        { ShareHeld: true } => options with { ShareHeld = false },
        _ => options,
    };

    private TogetherLock Lock(IDistributedLock ourLock, IOldLock oldLock, bool isSemaphore, LeaseOptions? options) =>
        new(ourLock, oldLock, isSemaphore, this) { SharesHeld = options is { ShareHeld: true } };
}
