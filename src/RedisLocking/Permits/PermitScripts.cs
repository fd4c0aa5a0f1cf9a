using RedisLocking.Contention;
using RedisLocking.Scripting;

namespace RedisLocking.Permits;

/// <summary>Provides the scripts for reader-writer locks and semaphores.</summary>
internal static class PermitScripts
{
    public static readonly LockScripts All = Load(holdOff: null);

    public static readonly RedisScript Downgrade = LoadDowngrade(holdOff: null);

    /// <summary>Returns the scripts for the specified restart hold-off.</summary>
    /// <param name="holdOff">How long a server grants no locks after it was started, flushed or promoted, or null for no hold-off.</param>
    public static LockScripts For(TimeSpan? holdOff) => holdOff is null ? All : Load(holdOff);

    /// <inheritdoc cref="For"/>
    public static RedisScript DowngradeFor(TimeSpan? holdOff) => holdOff is null ? Downgrade : LoadDowngrade(holdOff);

    private static LockScripts Load(TimeSpan? holdOff) => new(
        AcquireArgumentCount: 6,
        RedisScript.LoadWithSingle(holdOff, "Permits/acquire.lua", "Permits/acquire-single.lua"),
        RedisScript.LoadWithSingle(holdOff, "Permits/release.lua", "Permits/release-single.lua"),
        RedisScript.Load("Permits/renew.lua").Unflagged(),
        RedisScript.Load("Permits/extend.lua"),
        RedisScript.LoadGranting(holdOff, "Permits/ask.lua"),
        RedisScript.Load("Permits/stay.lua"),
        RedisScript.LoadGranting(holdOff, "Permits/leave.lua"),
        RedisScript.LoadGranting(holdOff, "Permits/leave.lua", "Permits/minhold.lua"),
        RedisScript.Load("Permits/detach.lua"),
        RedisScript.Load("Permits/check.lua"),
        RedisScript.LoadGranting(holdOff, "Permits/force.lua"));

    private static RedisScript LoadDowngrade(TimeSpan? holdOff) => RedisScript.LoadGranting(holdOff, "Permits/downgrade.lua");
}
