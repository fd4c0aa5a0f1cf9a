using RedisLocking.Contention;
using RedisLocking.Mutexes;
using RedisLocking.Scripting;

namespace RedisLocking.Elections;

/// <summary>The scripts of elections. Most of them extend a script of the mutex, so that it also keeps or removes the leader's value.</summary>
internal static class ElectionScripts
{
    private const string Token = "Scripting/token.lua";
    private const string Bytes = "Scripting/bytes.lua";
    private const string Refusals = "Scripting/refusals.lua";
    private const string Layout = "Scripting/layout.lua";
    private const string Outlast = "Scripting/outlast.lua";
    private const string Session = "Scripting/session.lua";
    private const string Wake = "Waiting/wake.lua";
    private const string HandOff = "Mutexes/handoff.lua";
    private const string Kind = "Elections/kind.lua";
    private const string Told = "Elections/told.lua";

    public static readonly RedisScript Pin = RedisScript.Load(Refusals, Layout, Session, Outlast, "Elections/keep.lua", "Mutexes/pin.lua");

    public static readonly RedisScript Number = RedisScript.Load(Layout, Told, "Elections/number.lua");

    public static readonly RedisScript Proclaim = RedisScript.Load(Layout, Told, "Elections/proclaim.lua");

    public static readonly RedisScript Look = RedisScript.Load(Layout, Kind, Told, "Elections/look.lua");

    /// <param name="holdOff">How long a server grants no locks after it was started, emptied or promoted. Null grants at once.</param>
    public static LockScripts For(TimeSpan? holdOff) => MutexScripts.For(holdOff) with
    {
        Acquire = RedisScript.LoadGranting(holdOff, Token, Bytes, Layout, Kind, Session, "Mutexes/acquire.lua"),
        Release = RedisScript.LoadGranting(holdOff, Token, Refusals, Layout, Session, Told, Wake, HandOff, "Elections/withdraw.lua", "Mutexes/release.lua"),
        Renew = RedisScript.Load(Layout, Outlast, "Elections/renew.lua"),
        Ask = RedisScript.LoadGranting(holdOff, Token, Refusals, Layout, Kind, Session, Wake, HandOff, "Mutexes/ask.lua"),
        Detach = RedisScript.Load(Token, Layout, Told, "Elections/entrust.lua", "Mutexes/detach.lua"),
        TakesLeader = true,
    };
}
