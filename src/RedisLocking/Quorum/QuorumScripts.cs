using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>Provides the scripts that run on each server of a quorum.</summary>
internal static class QuorumScripts
{
    /// <summary>The reply from a server that doesn't vote because it was restarted or has lost its data. It must match <c>acquire.lua</c>.</summary>
    public const long NotMember = -(1L << 52);

    public static readonly RedisScript Acquire = RedisScript.Load("Quorum/acquire.lua");
    public static readonly RedisScript Extend = RedisScript.Load("Quorum/extend.lua");
    public static readonly RedisScript WriteBack = RedisScript.Load("Quorum/writeback.lua");
    public static readonly RedisScript Renew = RedisScript.Load("Mutexes/renew.lua");
    public static readonly RedisScript Release = RedisScript.Load("Quorum/release.lua");
    public static readonly RedisScript MinHold = RedisScript.Load("Quorum/minhold.lua");
    public static readonly RedisScript Admit = RedisScript.Load("Quorum/admit.lua");
}
