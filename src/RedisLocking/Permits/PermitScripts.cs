using RedisLocking.Contention;
using RedisLocking.Scripting;

namespace RedisLocking.Permits;

/// <summary>The scripts of reader-writer locks and semaphores. Each consists of its own file and the files with the functions that it uses.</summary>
internal static class PermitScripts
{
    private const string Token = "Scripting/token.lua";
    private const string Bytes = "Scripting/bytes.lua";
    private const string Refusals = "Scripting/refusals.lua";
    private const string Layout = "Scripting/layout.lua";
    private const string Outlast = "Scripting/outlast.lua";
    private const string Session = "Scripting/session.lua";
    private const string Wake = "Waiting/wake.lua";
    private const string Holders = "Permits/holders.lua";
    private const string HandOff = "Permits/handoff.lua";
    private const string TellForced = "Waiting/forced.lua";

    public static readonly LockScripts All = Load(holdOff: null);

    public static readonly RedisScript Downgrade = LoadDowngrade(holdOff: null);

    /// <param name="holdOff">How long a server grants no locks after it was started, emptied or promoted. Null grants at once.</param>
    public static LockScripts For(TimeSpan? holdOff) => holdOff is null ? All : Load(holdOff);

    /// <inheritdoc cref="For"/>
    public static RedisScript DowngradeFor(TimeSpan? holdOff) => holdOff is null ? Downgrade : LoadDowngrade(holdOff);

    private static LockScripts Load(TimeSpan? holdOff) => new(
        AcquireArguments: 6,
        RedisScript.LoadGranting(holdOff, Token, Bytes, Refusals, Layout, Session, Wake, Outlast, Holders, HandOff, "Permits/acquire.lua"),
        RedisScript.LoadGranting(holdOff, Token, Refusals, Layout, Session, Wake, Outlast, Holders, HandOff, "Permits/release.lua"),
        RedisScript.Load(Refusals, Layout, Session, Outlast, Holders, "Permits/renew.lua"),
        RedisScript.Load(Token, Refusals, Layout, Session, Outlast, Holders, "Permits/extend.lua"),
        RedisScript.LoadGranting(holdOff, Token, Refusals, Layout, Session, Wake, Outlast, Holders, HandOff, "Permits/ask.lua"),
        RedisScript.LoadGranting(holdOff, Token, Refusals, Layout, Session, Wake, Outlast, Holders, HandOff, "Permits/leave.lua"),
        RedisScript.Load(Token, Refusals, Layout, Session, Outlast, Holders, "Permits/detach.lua"),
        RedisScript.Load(Refusals, Layout, Session, Outlast, Holders, "Permits/check.lua"),
        RedisScript.LoadGranting(holdOff, Token, Refusals, Layout, Session, Wake, Outlast, Holders, HandOff, Token, TellForced, "Permits/force.lua"));

    private static RedisScript LoadDowngrade(TimeSpan? holdOff) =>
        RedisScript.LoadGranting(holdOff, Token, Refusals, Layout, Session, Wake, Outlast, Holders, HandOff, Token, "Permits/downgrade.lua");
}
