using StackExchange.Redis;

namespace RedisLocking.Acquisition;

/// <summary>Represents the reply of <c>ask.lua</c> or <c>acquire.lua</c>.</summary>
/// <param name="Status">The outcome of the call.</param>
/// <param name="TokenOrTtl">The first fencing token if the lock was granted. Otherwise, the holder's remaining TTL in milliseconds, or 0 if unknown.</param>
/// <param name="WaitersAhead">The number of queue entries ahead of the caller's entry.</param>
/// <param name="HasOtherPermitCount">Whether another provider uses a different number of permits for the semaphore.</param>
internal readonly record struct AcquireReply(AcquireStatus Status, long TokenOrTtl, int WaitersAhead, bool HasOtherPermitCount)
{
    private const int MillisecondBits = 28;
    private const long MillisecondMask = (1L << MillisecondBits) - 1;
    private const int StatusBits = 2;
    private const long StatusMask = (1L << StatusBits) - 1;
    private const int QueuedNotSubscribedCode = 1;
    private const int QueuedCode = 2;

    // acquire.lua inverts this bit if another provider uses a different number of permits.
    private const long OtherPermitCountBit = 1L << 62;

    /// <summary>Gets the number of fencing tokens that <c>ask.lua</c> reserved when it granted the lock.</summary>
    public int TokenCount { get; init; } = 1;

    /// <summary>Gets the first reserved fencing token. Valid only if the lock was granted.</summary>
    public long FirstToken => TokenOrTtl;

    /// <summary>Gets the remaining TTL of the holder's lease, or zero if it's unknown. Valid only if the lock wasn't granted.</summary>
    public TimeSpan HolderTtl => Status == AcquireStatus.Granted ? TimeSpan.Zero : TimeSpan.FromMilliseconds(TokenOrTtl);

    /// <summary>Parses the reply of <c>acquire.lua</c>, which is a single number.</summary>
    /// <remarks>
    /// A positive reply is a fencing token. Any other reply is the negation of three packed fields. Starting at the lowest bit, they're the holder's
    /// TTL in milliseconds, a status code, and the number of waiters ahead. For example, <c>-(500 + 2^28 * (2 + 4 * 3))</c> means that the
    /// holder has 500 ms left, and that the ID is queued behind three waiters.
    /// </remarks>
    public static AcquireReply From(long reply)
    {
        // The bit is far above the value's own bits, so it equals the sign bit unless the script has inverted it.
        var isNegative = reply < 0;
        var isBitSet = (reply & OtherPermitCountBit) != 0;
        var hasOtherPermitCount = isNegative != isBitSet;
        if (hasOtherPermitCount)
            reply ^= OtherPermitCountBit;
        if (reply > 0)
            return new AcquireReply(AcquireStatus.Granted, reply, WaitersAhead: 0, hasOtherPermitCount);

        var packedFields = -reply;
        var milliseconds = packedFields & MillisecondMask;
        var statusCode = (packedFields >> MillisecondBits) & StatusMask;
        var waitersAhead = (int)(packedFields >> (MillisecondBits + StatusBits));
        var status = statusCode switch
        {
            QueuedNotSubscribedCode => AcquireStatus.QueuedNotSubscribed,
            QueuedCode => AcquireStatus.Queued,
            _ => AcquireStatus.Rejected,
        };
        return new AcquireReply(status, milliseconds, waitersAhead, hasOtherPermitCount);
    }

    /// <summary>
    /// Parses the reply of <c>ask.lua</c>, which is an array of the status, <see cref="TokenOrTtl"/>, the number of reserved tokens or of waiters
    /// ahead, and optionally a flag for a different number of permits.
    /// </summary>
    public static AcquireReply From(RedisResult reply)
    {
        var parts = (RedisResult[])reply!;
        var hasOtherPermitCount = parts.Length > 3 && (int)parts[3] != 0;
        var status = (AcquireStatus)(int)parts[0];
        var tokenOrTtl = (long)parts[1];
        if (status == AcquireStatus.Granted)
            return new AcquireReply(status, tokenOrTtl, WaitersAhead: 0, hasOtherPermitCount) { TokenCount = (int)parts[2] };
        return new AcquireReply(status, tokenOrTtl, WaitersAhead: (int)parts[2], hasOtherPermitCount);
    }
}

/// <summary>Specifies the outcome of an acquire attempt or a poll. The values are the first element of the reply of <c>ask.lua</c>.</summary>
internal enum AcquireStatus
{
    /// <summary>The ID is no longer in the queue. The process must join again with a new ID.</summary>
    NotInQueue = 0,

    /// <summary>Redis granted the lock. <see cref="AcquireReply.TokenOrTtl"/> is the first fencing token.</summary>
    Granted = 1,

    /// <summary>The ID is in the queue. <see cref="AcquireReply.TokenOrTtl"/> is the remaining TTL of the holder's lease, in milliseconds.</summary>
    Queued = 2,

    /// <summary>The ID is in the queue, but this process isn't subscribed to the pub/sub channel on which Redis announces handoffs to it.</summary>
    QueuedNotSubscribed = 3,

    /// <summary>The lock wasn't granted and the ID isn't in the queue, because the caller doesn't wait or because waiting wouldn't help.</summary>
    Rejected = 4,
}
