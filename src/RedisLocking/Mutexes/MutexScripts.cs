using RedisLocking.Acquisition;
using RedisLocking.Scripting;

namespace RedisLocking.Mutexes;

/// <summary>Provides the scripts for mutexes.</summary>
internal static class MutexScripts
{
    public static readonly LockScripts Default = Load(holdOff: null);

    public static readonly RedisScript Pin = RedisScript.Load("Mutexes/pin.lua");

    /// <summary>Returns the scripts for the specified restart hold-off.</summary>
    /// <param name="holdOff">How long a server grants no locks after it was started, flushed or promoted, or null for no hold-off.</param>
    public static LockScripts For(TimeSpan? holdOff) => holdOff is null ? Default : Load(holdOff);

    private static LockScripts Load(TimeSpan? holdOff) => new(
        AcquireArgumentCount: 2,
        Acquire: RedisScript.LoadWithFastPath(holdOff, "Mutexes/acquire.lua", "Mutexes/acquire-single.lua"),
        Release: RedisScript.LoadWithFastPath(holdOff, "Mutexes/release.lua", "Mutexes/release-single.lua").AsDeleteIfEqual(),
        Renew: RedisScript.Load("Mutexes/renew.lua"),
        Extend: RedisScript.Load("Mutexes/extend.lua"),
        Poll: RedisScript.LoadGranting(holdOff, "Mutexes/ask.lua"),
        KeepAlive: RedisScript.Load("Mutexes/stay.lua"),
        Leave: RedisScript.LoadGranting(holdOff, "Mutexes/leave.lua"),
        ReleaseWithMinHold: RedisScript.LoadGranting(holdOff, "Mutexes/leave.lua", "Mutexes/minhold.lua"),
        Detach: RedisScript.Load("Mutexes/detach.lua"),
        Check: RedisScript.Load("Mutexes/check.lua"),
        Force: RedisScript.LoadGranting(holdOff, "Mutexes/force.lua"));
}
