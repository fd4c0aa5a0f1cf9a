namespace RedisLocking.Core.Migration.Together;

/// <summary>Represents a lock in the old library.</summary>
internal interface IOldLock
{
    /// <summary>Acquires the lock, or returns null if it's still held when the wait times out. Exceptions from the old library are propagated.</summary>
    ValueTask<IOldLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken);
}
