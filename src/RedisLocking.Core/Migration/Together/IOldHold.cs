namespace RedisLocking.Core.Migration.Together;

/// <summary>A held lock of the old library.</summary>
internal interface IOldHold
{
    /// <summary>Cancelled when the lock is lost, or is about to expire.</summary>
    CancellationToken Lost { get; }

    /// <summary>Whether the lock is held, as far as is known now. Calls no code of the library.</summary>
    bool IsHeld { get; }

    /// <summary>Releases the lock. Any exception of the library may pass.</summary>
    ValueTask ReleaseAsync();
}
