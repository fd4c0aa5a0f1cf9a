using RedisLocking.Acquisition;
using RedisLocking.Scripting;

namespace RedisLocking.Mutexes;

/// <summary>Provides the scripts for mutexes.</summary>
internal static class MutexScripts
{
    public static readonly LockScripts Default = Load(holdOff: null);

    public static readonly ServerScript Pin = ServerScript.Load("Mutexes/pin.lua");

    /// <summary>Returns the scripts for the specified restart hold-off.</summary>
    /// <param name="holdOff">How long a server grants no locks after it was started, flushed or promoted, or null for no hold-off.</param>
    public static LockScripts For(TimeSpan? holdOff) => holdOff is null ? Default : Load(holdOff);

    private static LockScripts Load(TimeSpan? holdOff) => new(
        AcquireArgumentCount: 2,
        Acquire: ServerScript.LoadWithFastPath(holdOff, "Mutexes/acquire.lua", "Mutexes/acquire-single.lua"),
        Release: ServerScript.LoadWithFastPath(holdOff, "Mutexes/release.lua", "Mutexes/release-single.lua").AsDeleteIfEqual(),
        Renew: ServerScript.Load("Mutexes/renew.lua"),
        Extend: ServerScript.Load("Mutexes/extend.lua"),
        Poll: ServerScript.LoadGranting(holdOff, "Mutexes/ask.lua"),
        KeepAlive: ServerScript.Load("Mutexes/stay.lua"),
        Leave: ServerScript.LoadGranting(holdOff, "Mutexes/leave.lua"),
        ReleaseWithMinHold: ServerScript.LoadGranting(holdOff, "Mutexes/leave.lua", "Mutexes/minhold.lua"),
        Detach: ServerScript.Load("Mutexes/detach.lua"),
        Check: ServerScript.Load("Mutexes/check.lua"),
        Force: ServerScript.LoadGranting(holdOff, "Mutexes/force.lua"));
}
