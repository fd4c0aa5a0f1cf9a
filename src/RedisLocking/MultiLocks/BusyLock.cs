namespace RedisLocking.MultiLocks;

/// <summary>Describes a lock that a call for multiple locks couldn't acquire.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="RetryAfter">The time after which the lock might be free, or null if it's unknown.</param>
/// <param name="HasWaiters">Whether a call that allows a partial result found a queue for the lock in Redis.</param>
internal sealed record BusyLock(LockName Name, TimeSpan? RetryAfter, bool HasWaiters);
