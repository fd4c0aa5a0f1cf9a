namespace RedisLocking.Cli.Doctor;

/// <summary>Provides assertions that fail a feature test if a result is wrong.</summary>
internal static class Expect
{
    /// <summary>Throws with the given message if the condition is false.</summary>
    /// <exception cref="InvalidOperationException">The condition is false.</exception>
    public static void That(bool condition, string message)
    {
        if (!condition)
            throw new InvalidOperationException(message);
    }

    /// <summary>Acquires a lock that is expected to be free.</summary>
    public static async Task<ILockLease> AcquiredAsync(IDistributedLock freeLock, CancellationToken cancellationToken)
    {
        var lease = await freeLock.TryAcquireAsync(cancellationToken);
        return lease ?? throw new InvalidOperationException("A free lock could not be acquired.");
    }

    /// <summary>Verifies that a held lock can't be acquired.</summary>
    public static async Task NotAcquiredAsync(IDistributedLock heldLock, CancellationToken cancellationToken)
    {
        await using var lease = await heldLock.TryAcquireAsync(cancellationToken);
        That(lease is null, "A lock was acquired although it was held.");
    }

    /// <summary>Releases a lease that is expected to be valid.</summary>
    public static async Task ReleaseAsync(ILockLease lease)
    {
        var wasHeld = await lease.ReleaseAsync();
        That(wasHeld, "A held lock was lost before its release.");
    }
}
