namespace RedisLocking.Contention;

/// <summary>The answer of <c>extend.lua</c>. The default means that the lease has ended.</summary>
/// <param name="Token">The first of the new tokens.</param>
/// <param name="OthersWait">Whether another process waits.</param>
internal readonly record struct ExtendReply(long Token, bool OthersWait)
{
    public bool IsHeld => Token != 0;

    public static ExtendReply From(long reply) => new(Math.Abs(reply), OthersWait: reply < 0);
}
