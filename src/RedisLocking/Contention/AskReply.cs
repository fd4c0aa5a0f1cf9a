using StackExchange.Redis;

namespace RedisLocking.Contention;

/// <summary>The answer of <c>ask.lua</c> or <c>acquire.lua</c>.</summary>
internal readonly record struct AskReply(AskResult Result, long Number, int InFront, bool HasOtherPermitCount)
{
    private const int MillisecondBits = 28;
    private const int HowBits = 2;

    // acquire.lua inverts this bit if another provider uses a different number of permits.
    private const long OtherPermitCount = 1L << 62;

    /// <summary>How many tokens an ask has reserved with its grant.</summary>
    public int Tokens { get; init; } = 1;

    /// <summary>Parses the answer of <c>acquire.lua</c>, which is one number.</summary>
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
        var answer = new AskReply((AskResult)(int)parts[0], (long)parts[1], InFront: 0, parts.Length > 3 && (int)parts[3] != 0);
        return answer.Result == AskResult.Granted ? answer with { Tokens = (int)parts[2] } : answer with { InFront = (int)parts[2] };
    }
}

/// <summary>The result of an ask: the first number of the answer.</summary>
internal enum AskResult
{
    /// <summary>The id is no longer in the queue. Join again with a new id.</summary>
    Gone = 0,

    /// <summary>The lock was granted. The number is the first fencing token.</summary>
    Granted = 1,

    /// <summary>The id is in the queue. The number is the remaining TTL of the holder's lease in milliseconds.</summary>
    Queued = 2,

    /// <summary>The id is in the queue, but this process is not subscribed to its wake channel.</summary>
    QueuedNotSubscribed = 3,

    /// <summary>The lock was not granted, and the id is not in the queue: it was not willing to wait, or a wait would not help.</summary>
    Refused = 4,
}
