using StackExchange.Redis;

namespace RedisLocking.Contention;

/// <summary>The answer of <c>extend.lua</c>. The default means that the lease has ended.</summary>
/// <param name="Token">The first of the new tokens.</param>
/// <param name="Count">How many there are. They may be fewer than wanted.</param>
/// <param name="OthersWait">Whether another process waits.</param>
internal readonly record struct ExtendReply(long Token, int Count, bool OthersWait)
{
    public bool IsHeld => Token != 0;

    public static ExtendReply From(RedisResult reply)
    {
        var parts = (long[])reply!;
        return new ExtendReply(Math.Abs(parts[0]), (int)parts[1], OthersWait: parts[0] < 0);
    }
}
