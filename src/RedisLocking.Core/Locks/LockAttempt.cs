namespace RedisLocking.Core.Locks;

/// <summary>The result of an attempt to acquire a lock: a lease, or a conflict with a hint when to try again.</summary>
internal readonly struct LockAttempt
{
    private static readonly TimeSpan LongestHint = TimeSpan.FromSeconds(1);

    // Not nullable, because every waiter has one. Zero means no hint.
    private readonly TimeSpan _retryAfter;

    private LockAttempt(ILockLease? lease, TimeSpan retryAfter)
    {
        Lease = lease;
        _retryAfter = retryAfter;
    }

    public ILockLease? Lease { get; }

    /// <summary>When to try again after a conflict. Null if there is no hint.</summary>
    public TimeSpan? RetryAfter => _retryAfter > TimeSpan.Zero ? _retryAfter : null;

    public static LockAttempt Granted(ILockLease lease) => new(lease, default);

    public static LockAttempt Conflict(TimeSpan? holderExpiresIn) => new(null, Hint(holderExpiresIn));

    /// <summary>The hint after a conflict. It is at most one second, because a lock is usually released long before its TTL ends.</summary>
    public static TimeSpan Hint(TimeSpan? holderExpiresIn) => holderExpiresIn < LongestHint ? holderExpiresIn.Value : LongestHint;

    /// <summary>Returns the lease. On a conflict, returns null or throws, as the caller asked for.</summary>
    /// <exception cref="LockConflictException">The attempt ended with a conflict, and the caller asked for an exception.</exception>
    public ILockLease? ToLease(LockName name, TimeSpan wait, OnConflict onConflict) =>
        Lease is null && onConflict == OnConflict.Throw ? throw Exception(name, wait) : Lease;

    /// <summary>Same, for an attempt that did not wait.</summary>
    public ValueTask<ILockLease?> ToResult(LockName name, TimeSpan wait, OnConflict onConflict) =>
        Lease is null && onConflict == OnConflict.Throw ? ValueTask.FromException<ILockLease?>(Exception(name, wait)) : new ValueTask<ILockLease?>(Lease);

    private LockConflictException Exception(LockName name, TimeSpan wait) => new(name, wait, RetryAfter);
}
