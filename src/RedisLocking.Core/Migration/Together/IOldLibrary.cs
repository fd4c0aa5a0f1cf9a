namespace RedisLocking.Core.Migration.Together;

/// <summary>Represents the lock library that the application is migrating from.</summary>
/// <remarks>A method throws <see cref="NotSupportedException"/> if the library doesn't support that lock type.</remarks>
internal interface IOldLibrary
{
    IOldLock Mutex(LockName name, LeaseOptions? options);

    IOldLock ReadLock(LockName name);

    IOldLock WriteLock(LockName name);

    IOldLock Semaphore(LockName name, int permits);
}
