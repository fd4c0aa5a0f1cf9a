using RedisLocking.Scripting;

namespace RedisLocking.Quorum;

/// <summary>The scripts for one server of a quorum. Each consists of its own file and the files with the functions that it uses.</summary>
internal static class QuorumScripts
{
    private const string Token = "Scripting/token.lua";
    private const string Bytes = "Scripting/bytes.lua";
    private const string Layout = "Scripting/layout.lua";
    private const string Member = "Scripting/member.lua";

    /// <summary>The answer of a server that does not vote, because it was started or has lost its data.</summary>
    public const long NoMember = -4503599627370496;

    public static readonly RedisScript Acquire = RedisScript.Load(Token, Bytes, Layout, Member, "Quorum/acquire.lua");
    public static readonly RedisScript Extend = RedisScript.Load(Token, Bytes, "Quorum/extend.lua");
    public static readonly RedisScript WriteBack = RedisScript.Load(Token, "Quorum/writeback.lua");
    public static readonly RedisScript Renew = RedisScript.Load(Layout, "Scripting/outlast.lua", "Mutexes/renew.lua");
    public static readonly RedisScript Release = RedisScript.Load("Quorum/release.lua");
    public static readonly RedisScript Admit = RedisScript.Load(Token, Member, "Quorum/admit.lua");
}
