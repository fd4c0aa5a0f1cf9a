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
        var one = provider.CreateLock(OldNames.TextOf(name));
        return new OldLock(one.TryAcquireAsync, one.TryAcquire, this);
    }

    public IOldLock ReadLock(LockName name)
    {
        var one = Provider<IDistributedReaderWriterLockProvider>("reader-writer locks").CreateReaderWriterLock(OldNames.TextOf(name));
        return new OldLock(one.TryAcquireReadLockAsync, one.TryAcquireReadLock, this);
    }

    public IOldLock WriteLock(LockName name)
    {
        var one = Provider<IDistributedReaderWriterLockProvider>("reader-writer locks").CreateReaderWriterLock(OldNames.TextOf(name));
        return new OldLock(one.TryAcquireWriteLockAsync, one.TryAcquireWriteLock, this);
    }

    public IOldLock Semaphore(LockName name, int permits)
    {
        var one = Provider<IDistributedSemaphoreProvider>("semaphores").CreateSemaphore(OldNames.TextOf(name), permits);
        return new OldLock(one.TryAcquireAsync, one.TryAcquire, this);
    }

    // Logs in the background, because an exception from the logger would leave the acquired lock without an owner.
    public void WarnOnceOfUnknownVersion(IDistributedSynchronizationHandle handle)
    {
        if (!Interlocked.Exchange(ref _hasWarned, true))
            _ = Task.Run(() => loggerFactory?.CreateLogger(TogetherLog.Category).CannotWatch(handle.GetType().Assembly.FullName));
    }

    private T Provider<T>(string kind)
        where T : class =>
        provider as T ?? throw new NotSupportedException($"Cannot acquire {kind} in both libraries because {provider.GetType().Name} does not support them.");
}
