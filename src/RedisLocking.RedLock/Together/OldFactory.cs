using RedisLocking.Core.Migration.Together;
using RedLockNet;

namespace RedisLocking.Together;

/// <summary>RedLock.net as the application used it until now.</summary>
internal sealed class OldFactory(IDistributedLockFactory factory, TimeProvider time) : IOldLibrary
{
    public IOldLock Mutex(LockName name, LeaseOptions? options) => new OldLock(factory, name, options?.Ttl ?? LeaseOptions.DefaultTtl, time);

    public IOldLock ReadLock(LockName name) => throw HasOnlyMutexes(name);

    public IOldLock WriteLock(LockName name) => throw HasOnlyMutexes(name);

    public IOldLock Semaphore(LockName name, int permits) => throw HasOnlyMutexes(name);

    private static NotSupportedException HasOnlyMutexes(LockName name) =>
        new($"Lock '{name}' must be a mutex while both libraries lock together, because RedLock.net has no other kind.");
}
