using Medallion.Threading;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Migration.Together;

namespace RedisLocking.Together;

/// <summary>Creates locks with the application's existing DistributedLock provider.</summary>
internal sealed class OldProvider(IDistributedLockProvider provider, ILoggerFactory? loggerFactory) : IOldLibrary
{
    private bool _hasWarned;

    public IOldLock Mutex(LockName name, LeaseOptions? options)
    {
        var oldLock = provider.CreateLock(OldNames.GetOriginalName(name));
        return new OldLock(oldLock.TryAcquireAsync, oldLock.TryAcquire, this);
    }

    public IOldLock ReadLock(LockName name)
    {
        var oldLock = GetProvider<IDistributedReaderWriterLockProvider>("reader-writer locks").CreateReaderWriterLock(OldNames.GetOriginalName(name));
        return new OldLock(oldLock.TryAcquireReadLockAsync, oldLock.TryAcquireReadLock, this);
    }

    public IOldLock WriteLock(LockName name)
    {
        var oldLock = GetProvider<IDistributedReaderWriterLockProvider>("reader-writer locks").CreateReaderWriterLock(OldNames.GetOriginalName(name));
        return new OldLock(oldLock.TryAcquireWriteLockAsync, oldLock.TryAcquireWriteLock, this);
    }

    public IOldLock Semaphore(LockName name, int permits)
    {
        var oldLock = GetProvider<IDistributedSemaphoreProvider>("semaphores").CreateSemaphore(OldNames.GetOriginalName(name), permits);
        return new OldLock(oldLock.TryAcquireAsync, oldLock.TryAcquire, this);
    }

    // Logs in the background, because an exception from the logger would leave the acquired lock without an owner.
    public void WarnOnceOfUnknownVersion(IDistributedSynchronizationHandle handle)
    {
        var hasAlreadyWarned = Interlocked.Exchange(ref _hasWarned, true);
        if (!hasAlreadyWarned)
            _ = Task.Run(() => loggerFactory?.CreateLogger(TogetherLog.Category).LockExpiryUnreadable(handle.GetType().Assembly.FullName));
    }

    private T GetProvider<T>(string kind)
        where T : class =>
        provider as T ?? throw new NotSupportedException($"Cannot acquire {kind} in both libraries because {provider.GetType().Name} does not support them.");
}
