namespace RedisLocking.Core.Locks;

/// <summary>Checks the number of permits of a semaphore.</summary>
internal static class PermitCount
{
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="permits"/> is below 1 or above 1,000,000.</exception>
    public static void ThrowIfOutOfRange(int permits, LockName name)
    {
        if (permits is < 1 or > ILockProvider.MaxPermits)
            throw new ArgumentOutOfRangeException(nameof(permits), permits, $"Semaphore '{name}' must have between 1 and 1,000,000 permits.");
    }
}
