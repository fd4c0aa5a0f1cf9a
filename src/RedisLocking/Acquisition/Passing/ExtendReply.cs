using StackExchange.Redis;

namespace RedisLocking.Acquisition;

/// <summary>Represents the reply of <c>extend.lua</c>. The default value indicates that Redis no longer has the lease.</summary>
/// <param name="Token">The first of the newly reserved fencing tokens.</param>
/// <param name="Count">The number of reserved tokens, which can be fewer than requested.</param>
/// <param name="OthersWait">
/// Whether another process is waiting for the lock. For a semaphore or a reader-writer lock, it's also true if the queue is too long to check, or
/// if a different number of permits applies or is requested.
/// </param>
internal readonly record struct ExtendReply(long Token, int Count, bool OthersWait)
{
    public bool IsHeld => Token != 0;

    /// <summary>Gets whether each additional ID in the request is still held. Null if there are no such IDs, or if the lease itself isn't held.</summary>
    public bool[]? AreOtherIdsHeld { get; init; }

    /// <summary>
    /// Parses the reply, which is an array of the first token (negated if another process is waiting), the number of tokens, and one flag for each
    /// additional ID. For example, <c>[-700, 5, 1]</c> reserves the tokens 700 to 704, while another process waits and the additional ID is held.
    /// </summary>
    public static ExtendReply From(RedisResult reply)
    {
        var parts = (long[])reply!;
        var signedToken = parts[0];
        var parsed = new ExtendReply(Math.Abs(signedToken), Count: (int)parts[1], OthersWait: signedToken < 0);
        if (parts.Length == 2)
            return parsed;

        var areOtherIdsHeld = Array.ConvertAll(parts[2..], static flag => flag == 1);
        return parsed with { AreOtherIdsHeld = areOtherIdsHeld };
    }
}
