namespace RedisLocking.Core.Migration.Together;

/// <summary>Represents a lock that is held in the old library.</summary>
internal interface IOldLease
{
    /// <summary>Gets a cancellation token that is canceled when the lock is lost or is about to expire.</summary>
    CancellationToken Lost { get; }

    /// <summary>Gets a value indicating whether the lock is currently believed to be held. Doesn't call the old library.</summary>
    bool IsHeld { get; }

    /// <summary>Releases the lock. Exceptions from the old library are propagated.</summary>
    ValueTask ReleaseAsync();
}
