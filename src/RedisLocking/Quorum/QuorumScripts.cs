using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>Provides the scripts that run on each server of a quorum.</summary>
internal static class QuorumScripts
{
    /// <summary>The reply from a server that doesn't vote because it was restarted or has lost its data. It must match <c>acquire.lua</c>.</summary>
    public const long NotMember = -(1L << 52);

    public static readonly ServerScript Acquire = ServerScript.Load("Quorum/acquire.lua");
    public static readonly ServerScript Extend = ServerScript.Load("Quorum/extend.lua");
    public static readonly ServerScript WriteBack = ServerScript.Load("Quorum/writeback.lua");
    public static readonly ServerScript Renew = ServerScript.Load("Mutexes/renew.lua");
    public static readonly ServerScript Release = ServerScript.Load("Quorum/release.lua");
    public static readonly ServerScript MinHold = ServerScript.Load("Quorum/minhold.lua");
    public static readonly ServerScript Admit = ServerScript.Load("Quorum/admit.lua");
}
