using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Flows;
using RedisLocking.MultiLocks;

namespace RedisLocking.OldLibraries.Together;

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
/// <para>Elections, sessions and detached leases have no counterpart in the old libraries, so they are refused.</para>
/// </remarks>
internal sealed class TogetherProvider(ILockProvider ours, IOldLibrary old, TimeProvider time, ILoggerFactory? loggerFactory) : ILockProvider
{
    public FlowRules Rules { get; } = new();

    public TimeProvider Time => time;

    public ILogger Logger { get; } = loggerFactory?.CreateLogger(TogetherLog.Category) ?? NullLogger.Instance;

    public IDistributedLock Mutex(LockName name, LeaseOptions? options = null) =>
        new TogetherLock(ours.Mutex(name, options), old.Mutex(name, options), isSemaphore: false, this);

    public IDistributedLock ReadLock(LockName name, LeaseOptions? options = null) =>
        new TogetherLock(ours.ReadLock(name, options), old.ReadLock(name), isSemaphore: false, this);

    public IDistributedLock WriteLock(LockName name, LeaseOptions? options = null) =>
        new TogetherLock(ours.WriteLock(name, options), old.WriteLock(name), isSemaphore: false, this);

    public IDistributedLock Semaphore(LockName name, int permits, LeaseOptions? options = null) =>
        new TogetherLock(ours.Semaphore(name, permits, options), old.Semaphore(name, permits), isSemaphore: true, this);

    public IDistributedLock AllOf(params IReadOnlyList<IDistributedLock> locks)
    {
        var parts = JointParts.Of<TogetherLock, TogetherProvider>(locks, this, static (part, provider) => part.IsOf(provider));
        return parts is [var only] ? only : new TogetherJointLock(parts, time);
    }
}
