namespace RedisLocking.Core.Migration.Together;

/// <summary>The lock library that the application leaves, through its public interface.</summary>
/// <remarks>A method throws <see cref="NotSupportedException"/> if the library has no such kind of lock.</remarks>
internal interface IOldLibrary
{
    IOldLock Mutex(LockName name, LeaseOptions? options);

    IOldLock ReadLock(LockName name);

    IOldLock WriteLock(LockName name);

    IOldLock Semaphore(LockName name, int permits);
}
