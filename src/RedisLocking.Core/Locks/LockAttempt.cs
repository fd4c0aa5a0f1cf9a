namespace RedisLocking.Core.Locks;

/// <summary>Represents the result of an attempt to acquire a lock: a lease, or a conflict with a suggested retry delay.</summary>
internal readonly struct LockAttempt
{
    private static readonly TimeSpan MaxRetryAfter = TimeSpan.FromSeconds(1);

    // Zero means that there is no suggested delay. The field isn't nullable, to save memory in every waiter.
    private readonly TimeSpan _retryAfter;

    private LockAttempt(ILockLease? lease, TimeSpan retryAfter)
    {
        Lease = lease;
        _retryAfter = retryAfter;
    }

    public ILockLease? Lease { get; }

    /// <summary>Gets the suggested retry delay after a conflict, or null if there is none.</summary>
    public TimeSpan? RetryAfter => _retryAfter > TimeSpan.Zero ? _retryAfter : null;

    public static LockAttempt Acquired(ILockLease lease) => new(lease, retryAfter: TimeSpan.Zero);

    public static LockAttempt Conflict(TimeSpan? holderExpiresIn) => new(lease: null, GetRetryAfter(holderExpiresIn));

    /// <summary>
    /// Returns the suggested retry delay after a conflict. It's at most one second, because a lock is usually released long before its TTL
    /// expires.
    /// </summary>
    public static TimeSpan GetRetryAfter(TimeSpan? holderExpiresIn) => holderExpiresIn < MaxRetryAfter ? holderExpiresIn.Value : MaxRetryAfter;

    /// <summary>Returns the lease. On a conflict, returns null or throws, as <paramref name="onConflict"/> specifies.</summary>
    /// <exception cref="LockConflictException">
    /// The attempt resulted in a conflict, and <paramref name="onConflict"/> is <see cref="OnConflict.Throw"/>.
    /// </exception>
    public ILockLease? ToLease(LockName name, TimeSpan wait, OnConflict onConflict)
    {
        if (Lease is null && onConflict == OnConflict.Throw)
            throw CreateException(name, wait);
        return Lease;
    }

    /// <summary>Returns the result of <see cref="ToLease"/> as a completed task, for an attempt that didn't wait.</summary>
    public ValueTask<ILockLease?> ToLeaseTask(LockName name, TimeSpan wait, OnConflict onConflict)
    {
        if (Lease is null && onConflict == OnConflict.Throw)
            return ValueTask.FromException<ILockLease?>(CreateException(name, wait));
        return new ValueTask<ILockLease?>(Lease);
    }

    private LockConflictException CreateException(LockName name, TimeSpan wait) => new(name, wait, RetryAfter);
}
