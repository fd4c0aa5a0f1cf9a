using System.Text.Json.Serialization;

namespace RedisLocking;

/// <summary>Specifies the type of a lock.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<LockType>))]
public enum LockType
{
    /// <summary>A mutex. See <see cref="ILockProvider.Mutex"/>.</summary>
    Mutex,

    /// <summary>A reader-writer lock. See <see cref="ILockProvider.ReadLock"/> and <see cref="ILockProvider.WriteLock"/>.</summary>
    ReadWrite,

    /// <summary>A semaphore. See <see cref="ILockProvider.Semaphore"/>.</summary>
    Semaphore,

    /// <summary>A leader election. See <see cref="ILockProvider.Election"/>.</summary>
    Election,
}
