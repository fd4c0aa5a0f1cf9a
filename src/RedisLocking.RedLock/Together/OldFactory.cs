using RedisLocking.Core.Migration.Together;
using RedLockNet;

namespace RedisLocking.Together;

/// <summary>Creates locks with the application's existing RedLock.net factory.</summary>
internal sealed class OldFactory(IDistributedLockFactory factory, TimeProvider time) : IOldLibrary
{
    public IOldLock Mutex(LockName name, LeaseOptions? options) => new OldLock(factory, name, options?.Ttl ?? LeaseOptions.DefaultTtl, time);

    public IOldLock ReadLock(LockName name) => throw CreateNotSupportedException(name);

    public IOldLock WriteLock(LockName name) => throw CreateNotSupportedException(name);

    public IOldLock Semaphore(LockName name, int permits) => throw CreateNotSupportedException(name);

    private static NotSupportedException CreateNotSupportedException(LockName name) =>
        new($"Lock '{name}' must be a mutex while TogetherWith is used, because RedLock.net supports no other lock type.");
}
