namespace RedisLocking.Core.Migration.Together;

/// <summary>A lock of the old library.</summary>
internal interface IOldLock
{
    /// <summary>Takes the lock. Returns null if another caller holds it for all of the wait. Any exception of the library may pass.</summary>
    ValueTask<IOldHold?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken);
}
