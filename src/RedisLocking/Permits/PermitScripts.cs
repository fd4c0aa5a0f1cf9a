using RedisLocking.Acquisition;
using RedisLocking.Scripting;

namespace RedisLocking.Permits;

/// <summary>Provides the scripts for reader-writer locks and semaphores.</summary>
internal static class PermitScripts
{
    public static readonly LockScripts Default = Load(holdOff: null);

    public static readonly ServerScript Downgrade = LoadDowngrade(holdOff: null);

    /// <summary>Returns the scripts for the specified restart hold-off.</summary>
    /// <param name="holdOff">How long a server grants no locks after it was started, flushed or promoted, or null for no hold-off.</param>
    public static LockScripts For(TimeSpan? holdOff) => holdOff is null ? Default : Load(holdOff);

    /// <inheritdoc cref="For"/>
    public static ServerScript DowngradeFor(TimeSpan? holdOff) => holdOff is null ? Downgrade : LoadDowngrade(holdOff);

    private static LockScripts Load(TimeSpan? holdOff) => new(
        AcquireArgumentCount: 6,
        Acquire: ServerScript.LoadWithFastPath(holdOff, "Permits/acquire.lua", "Permits/acquire-single.lua", "Permits/acquire-batch.lua"),
        Release: ServerScript.LoadWithFastPath(holdOff, "Permits/release.lua", "Permits/release-single.lua"),
        Renew: ServerScript.Load("Permits/renew.lua").Unflagged(),
        Extend: ServerScript.Load("Permits/extend.lua"),
        Poll: ServerScript.LoadGranting(holdOff, "Permits/ask.lua"),
        KeepAlive: ServerScript.Load("Permits/stay.lua"),
        Leave: ServerScript.LoadGranting(holdOff, "Permits/leave.lua"),
        ReleaseWithMinHold: ServerScript.LoadGranting(holdOff, "Permits/leave.lua", "Permits/minhold.lua"),
        Detach: ServerScript.Load("Permits/detach.lua"),
        Check: ServerScript.Load("Permits/check.lua"),
        Force: ServerScript.LoadGranting(holdOff, "Permits/force.lua"));

    private static ServerScript LoadDowngrade(TimeSpan? holdOff) => ServerScript.LoadGranting(holdOff, "Permits/downgrade.lua");
}
