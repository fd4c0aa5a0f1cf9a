using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>The result of requesting a lock from several servers.</summary>
internal readonly record struct GrantOutcome
{
    public enum Kind
    {
        /// <summary>A majority has the lease and its token.</summary>
        Granted,

        /// <summary>Another caller may have a majority, or the requested lease has ended.</summary>
        Held,

        /// <summary>
        /// No caller has a majority, because several asked at once, or because a server failed between the vote and the
        /// write-back. It is worth trying again.
        /// </summary>
        Split,

        /// <summary>Too few servers answered.</summary>
        Unavailable,
    }

    public Kind What { get; private init; }

    public FencingToken Token { get; private init; }

    /// <summary>How many tokens were reserved, from <see cref="Token"/> on.</summary>
    public int Tokens { get; private init; }

    /// <summary>Whether another process waits.</summary>
    public bool OthersWait { get; private init; }

    /// <summary>The longest time until a majority may be free, unless the holder renews its lease. 0 for a split.</summary>
    public long Milliseconds { get; private init; }

    /// <summary>The reason if the lock is unavailable. For a split, the failure to report if further attempts fail too. Null reports a conflict.</summary>
    public StoreFailure? Failure { get; private init; }

    public static GrantOutcome Granted(long token, int tokens, bool othersWait) =>
        new() { What = Kind.Granted, Token = new FencingToken(token), Tokens = tokens, OthersWait = othersWait };

    public static GrantOutcome Held(long milliseconds) => new() { What = Kind.Held, Milliseconds = milliseconds };

    public static GrantOutcome Split(StoreFailure? failure = null) => new() { What = Kind.Split, Failure = failure };

    public static GrantOutcome Unavailable(StoreFailure failure) => new() { What = Kind.Unavailable, Failure = failure };
}
