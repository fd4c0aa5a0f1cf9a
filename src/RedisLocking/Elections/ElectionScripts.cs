using RedisLocking.Acquisition;
using RedisLocking.Mutexes;
using RedisLocking.Scripting;

namespace RedisLocking.Elections;

/// <summary>Provides the scripts for elections. Most of them extend a mutex script so that it also renews or removes the leader's value.</summary>
internal static class ElectionScripts
{
    public static readonly ServerScript Pin = ServerScript.Load("Mutexes/pin.lua", "Elections/keep.lua");

    public static readonly ServerScript ReserveRevision = ServerScript.Load("Elections/number.lua");

    public static readonly ServerScript Proclaim = ServerScript.Load("Elections/proclaim.lua");

    public static readonly ServerScript ReadLeader = ServerScript.Load("Elections/look.lua");

    /// <summary>Returns the scripts for the specified restart hold-off.</summary>
    /// <param name="holdOff">How long a server grants no locks after it was started, flushed or promoted, or null for no hold-off.</param>
    public static LockScripts For(TimeSpan? holdOff) => MutexScripts.For(holdOff) with
    {
        Acquire = ServerScript.LoadGranting(holdOff, "Mutexes/acquire.lua", "Elections/kind.lua"),
        Release = ServerScript.LoadGranting(holdOff, "Mutexes/release.lua", "Elections/withdraw.lua"),
        Renew = ServerScript.Load("Elections/renew.lua"),
        Poll = ServerScript.LoadGranting(holdOff, "Mutexes/ask.lua", "Elections/kind.lua"),
        Detach = ServerScript.Load("Mutexes/detach.lua", "Elections/entrust.lua"),
        TakesLeader = true,
    };
}
