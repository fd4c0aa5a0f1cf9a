using StackExchange.Redis;

namespace RedisLocking.Contention;

/// <summary>The answer of <c>extend.lua</c>. The default means that the lease has ended.</summary>
/// <param name="Token">The first of the new tokens.</param>
/// <param name="Count">How many there are. They may be fewer than wanted.</param>
/// <param name="OthersWait">Whether another process waits.</param>
internal readonly record struct ExtendReply(long Token, int Count, bool OthersWait)
{
    public bool IsHeld => Token != 0;

    /// <summary>For each additional ID in the request, whether it's still held. Null if there are none, or if the lease itself isn't held.</summary>
    public bool[]? AreOtherIdsHeld { get; init; }

    public static ExtendReply From(RedisResult reply)
    {
        var parts = (long[])reply!;
        return new ExtendReply(Math.Abs(parts[0]), (int)parts[1], OthersWait: parts[0] < 0)
        {
            AreOtherIdsHeld = parts.Length > 2 ? Array.ConvertAll(parts[2..], static flag => flag == 1) : null,
        };
    }
}
