using RedisLocking.Contention;
using RedisLocking.Scripting;

namespace RedisLocking.Mutexes;

/// <summary>The scripts of a mutex. Each consists of its own file and the files with the functions that it uses.</summary>
internal static class MutexScripts
{
    private const string Token = "Scripting/token.lua";
    private const string Bytes = "Scripting/bytes.lua";
    private const string Refusals = "Scripting/refusals.lua";
    private const string Layout = "Scripting/layout.lua";
    private const string Outlast = "Scripting/outlast.lua";
    private const string Session = "Scripting/session.lua";
    private const string Wake = "Waiting/wake.lua";
    private const string HandOff = "Mutexes/handoff.lua";
    private const string TellForced = "Waiting/forced.lua";

    public static readonly LockScripts All = Load(holdOff: null);

    public static readonly RedisScript Pin = RedisScript.Load(Refusals, Layout, Session, Outlast, "Mutexes/pin.lua");

    /// <param name="holdOff">How long a server grants no locks after it was started, emptied or promoted. Null grants at once.</param>
    public static LockScripts For(TimeSpan? holdOff) => holdOff is null ? All : Load(holdOff);

    private static LockScripts Load(TimeSpan? holdOff) => new(
        AcquireArguments: 2,
        LoadWithSingle(holdOff, "Mutexes/acquire-single.lua", Token, Bytes, Layout, Session, "Mutexes/acquire.lua"),
        LoadWithSingle(holdOff, "Mutexes/release-single.lua", Token, Refusals, Session, Wake, HandOff, "Mutexes/release.lua"),
        RedisScript.Load(Layout, Outlast, "Mutexes/renew.lua"),
        RedisScript.Load(Token, Refusals, Layout, Session, "Mutexes/extend.lua"),
        RedisScript.LoadGranting(holdOff, Token, Refusals, Layout, Session, Wake, HandOff, "Mutexes/ask.lua"),
        RedisScript.LoadGranting(holdOff, Token, Refusals, Layout, Session, Wake, HandOff, "Mutexes/leave.lua"),
        RedisScript.Load(Token, Layout, "Mutexes/detach.lua"),
        RedisScript.Load(Layout, "Mutexes/check.lua"),
        RedisScript.LoadGranting(holdOff, Token, Refusals, Layout, Session, Wake, HandOff, Token, TellForced, "Mutexes/force.lua"));

    // With a hold-off, each script first checks whether the server may grant locks, so the short scripts would save nothing.
    private static RedisScript LoadWithSingle(TimeSpan? holdOff, string single, params string[] files) =>
        holdOff is null ? RedisScript.Load([single, .. files]) : RedisScript.LoadGranting(holdOff, files);
}
