using RedisLocking.Scripting;

namespace RedisLocking.MultiLocks;

/// <summary>The script that takes several locks at once.</summary>
internal static class JointScripts
{
    public static readonly RedisScript Acquire = Load(holdOff: null);

    /// <param name="holdOff">How long a server grants no locks after it was started, emptied or promoted. Null grants at once.</param>
    public static RedisScript For(TimeSpan? holdOff) => holdOff is null ? Acquire : Load(holdOff);

    /// <summary>Same, for locks of a session.</summary>
    /// <param name="holdOff">See <see cref="For"/>.</param>
    /// <param name="alive">The file that refuses the locks if the session has ended.</param>
    public static RedisScript ForSession(TimeSpan? holdOff, string alive) => Load(holdOff, alive);

    private static RedisScript Load(TimeSpan? holdOff, params string[] alive) => RedisScript.LoadGranting(
        holdOff,
        ["Scripting/token.lua", "Scripting/refusals.lua", "Scripting/layout.lua", "Scripting/session.lua", "Waiting/wake.lua", "Scripting/outlast.lua", "Permits/holders.lua", "Permits/handoff.lua", .. alive, "MultiLocks/acquire.lua"]);
}
