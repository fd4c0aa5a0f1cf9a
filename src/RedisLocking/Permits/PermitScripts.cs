using RedisLocking.Acquisition;
using RedisLocking.Scripting;

namespace RedisLocking.Permits;

/// <summary>Provides the scripts for reader-writer locks and semaphores.</summary>
internal static class PermitScripts
{
    public static readonly LockScripts Default = Load(holdOff: null);

    public static readonly RedisScript Downgrade = LoadDowngrade(holdOff: null);

    /// <summary>Returns the scripts for the specified restart hold-off.</summary>
    /// <param name="holdOff">How long a server grants no locks after it was started, flushed or promoted, or null for no hold-off.</param>
    public static LockScripts For(TimeSpan? holdOff) => holdOff is null ? Default : Load(holdOff);

    /// <inheritdoc cref="For"/>
    public static RedisScript DowngradeFor(TimeSpan? holdOff) => holdOff is null ? Downgrade : LoadDowngrade(holdOff);

    private static LockScripts Load(TimeSpan? holdOff) => new(
        AcquireArgumentCount: 6,
        Acquire: RedisScript.LoadWithFastPath(holdOff, "Permits/acquire.lua", "Permits/acquire-single.lua", "Permits/acquire-batch.lua"),
        Release: RedisScript.LoadWithFastPath(holdOff, "Permits/release.lua", "Permits/release-single.lua"),
        Renew: RedisScript.Load("Permits/renew.lua").Unflagged(),
        Extend: RedisScript.Load("Permits/extend.lua"),
        Poll: RedisScript.LoadGranting(holdOff, "Permits/ask.lua"),
        KeepAlive: RedisScript.Load("Permits/stay.lua"),
        Leave: RedisScript.LoadGranting(holdOff, "Permits/leave.lua"),
        ReleaseWithMinHold: RedisScript.LoadGranting(holdOff, "Permits/leave.lua", "Permits/minhold.lua"),
        Detach: RedisScript.Load("Permits/detach.lua"),
        Check: RedisScript.Load("Permits/check.lua"),
        Force: RedisScript.LoadGranting(holdOff, "Permits/force.lua"));

    private static RedisScript LoadDowngrade(TimeSpan? holdOff) => RedisScript.LoadGranting(holdOff, "Permits/downgrade.lua");
}
