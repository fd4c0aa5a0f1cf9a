namespace RedisLocking;

/// <summary>Specifies how a lock is held.</summary>
public enum LockMode
{
    /// <summary>The lock has one holder. See <see cref="ILockProvider.Mutex"/>.</summary>
    Exclusive,

    /// <summary>The lock is shared by any number of readers and excludes writers. See <see cref="ILockProvider.ReadLock"/>.</summary>
    Read,

    /// <summary>The lock has one writer and excludes readers. See <see cref="ILockProvider.WriteLock"/>.</summary>
    Write,
}
