using StackExchange.Redis;

namespace RedisLocking.Contention;

/// <summary>Represents the reply of <c>ask.lua</c> or <c>acquire.lua</c>.</summary>
internal readonly record struct AskReply(AskResult Result, long Number, int InFront, bool HasOtherPermitCount)
{
    private const int MillisecondBits = 28;
    private const int HowBits = 2;

    // acquire.lua inverts this bit if another provider uses a different number of permits.
    private const long OtherPermitCount = 1L << 62;

    /// <summary>Gets the number of fencing tokens that <c>ask.lua</c> reserved when it granted the lock.</summary>
    public int Tokens { get; init; } = 1;

    /// <summary>Parses the reply of <c>acquire.lua</c>, which is a single number.</summary>
    public static AskReply From(long reply)
    {
        var hasOtherPermitCount = (reply < 0) != ((reply & OtherPermitCount) != 0);
        if (hasOtherPermitCount)
            reply ^= OtherPermitCount;
        if (reply > 0)
            return new AskReply(AskResult.Granted, reply, InFront: 0, hasOtherPermitCount);
        var milliseconds = -reply & ((1L << MillisecondBits) - 1);
        var how = -reply >> MillisecondBits;
        var result = (how & ((1 << HowBits) - 1)) switch
        {
            1 => AskResult.QueuedNotSubscribed,
            2 => AskResult.Queued,
            _ => AskResult.Refused,
        };
        return new AskReply(result, milliseconds, (int)(how >> HowBits), hasOtherPermitCount);
    }

    public static AskReply From(RedisResult reply)
    {
        var parts = (RedisResult[])reply!;
        var hasOtherPermitCount = parts.Length > 3 && (int)parts[3] != 0;
        var answer = new AskReply((AskResult)(int)parts[0], (long)parts[1], InFront: 0, hasOtherPermitCount);
        return answer.Result == AskResult.Granted ? answer with { Tokens = (int)parts[2] } : answer with { InFront = (int)parts[2] };
    }
}

/// <summary>Specifies the outcome of an acquire attempt or a poll. The values are the first element of the reply of <c>ask.lua</c>.</summary>
internal enum AskResult
{
    /// <summary>The ID is no longer in the queue. The process must join again with a new ID.</summary>
    Gone = 0,

    /// <summary>Redis granted the lock. <see cref="AskReply.Number"/> is the first fencing token.</summary>
    Granted = 1,

    /// <summary>The ID is in the queue. <see cref="AskReply.Number"/> is the remaining TTL of the holder's lease, in milliseconds.</summary>
    Queued = 2,

    /// <summary>The ID is in the queue, but this process is not subscribed to its wake channel.</summary>
    QueuedNotSubscribed = 3,

    /// <summary>The lock wasn't granted and the ID isn't in the queue, because the caller doesn't wait or because waiting wouldn't help.</summary>
    Refused = 4,
}
