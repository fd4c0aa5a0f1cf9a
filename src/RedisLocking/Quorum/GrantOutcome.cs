using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>Represents the result of requesting a lock from the servers of a quorum.</summary>
internal readonly record struct GrantOutcome
{
    public enum GrantStatus
    {
        /// <summary>A majority has stored the lease and its fencing token.</summary>
        Granted,

        /// <summary>Another caller might have a majority, or the lease to extend no longer exists.</summary>
        Held,

        /// <summary>
        /// The vote is split: the replies don't show a majority for any caller. Multiple callers tried concurrently, a server that could decide the
        /// vote didn't respond in time, or a server failed after it granted the lock but before it stored the fencing token. The request should be retried.
        /// </summary>
        Split,

        /// <summary>Too few servers responded.</summary>
        Unavailable,
    }

    public GrantStatus Status { get; private init; }

    public FencingToken Token { get; private init; }

    /// <summary>Gets the number of reserved fencing tokens, starting at <see cref="Token"/>.</summary>
    public int TokenCount { get; private init; }

    /// <summary>Gets a value indicating whether another process is waiting.</summary>
    public bool HasOtherWaiters { get; private init; }

    /// <summary>Gets the maximum time until a majority of the servers is free, unless the holder renews its lease. It's 0 for a split vote.</summary>
    public long MillisecondsUntilFree { get; private init; }

    /// <summary>
    /// Gets the reason why the lock is unavailable. For a split vote, gets the failure to report if the retries fail too, or null
    /// to report a conflict.
    /// </summary>
    public StoreFailure? Failure { get; private init; }

    /// <summary>Gets a value indicating whether the lock is unavailable because the deadline passed before the outcome was decided.</summary>
    public bool IsTimeout { get; private init; }

    public static GrantOutcome Granted(long token, int tokenCount, bool hasOtherWaiters) =>
        new() { Status = GrantStatus.Granted, Token = new FencingToken(token), TokenCount = tokenCount, HasOtherWaiters = hasOtherWaiters };

    public static GrantOutcome Held(long milliseconds) => new() { Status = GrantStatus.Held, MillisecondsUntilFree = milliseconds };

    public static GrantOutcome Split(StoreFailure? failure = null) => new() { Status = GrantStatus.Split, Failure = failure };

    public static GrantOutcome Unavailable(StoreFailure failure) => new() { Status = GrantStatus.Unavailable, Failure = failure };

    public static GrantOutcome TimedOut(StoreFailure failure) => Unavailable(failure) with { IsTimeout = true };
}
