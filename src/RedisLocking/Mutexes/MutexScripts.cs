using RedisLocking.Contention;
using RedisLocking.Scripting;

namespace RedisLocking.Mutexes;

/// <summary>The scripts of a mutex.</summary>
internal static class MutexScripts
{
    public static readonly LockScripts All = Load(holdOff: null);

    public static readonly RedisScript Pin = RedisScript.Load("Mutexes/pin.lua");

    /// <param name="holdOff">How long a server grants no locks after it was started, emptied or promoted. Null grants at once.</param>
    public static LockScripts For(TimeSpan? holdOff) => holdOff is null ? All : Load(holdOff);

    private static LockScripts Load(TimeSpan? holdOff) => new(
        AcquireArguments: 2,
        RedisScript.LoadWithSingle(holdOff, "Mutexes/acquire.lua", "Mutexes/acquire-single.lua"),
        RedisScript.LoadWithSingle(holdOff, "Mutexes/release.lua", "Mutexes/release-single.lua").AsDeleteIfEqual(),
        RedisScript.Load("Mutexes/renew.lua"),
        RedisScript.Load("Mutexes/extend.lua"),
        RedisScript.LoadGranting(holdOff, "Mutexes/ask.lua"),
        RedisScript.Load("Mutexes/stay.lua"),
        RedisScript.LoadGranting(holdOff, "Mutexes/leave.lua"),
        RedisScript.LoadGranting(holdOff, "Mutexes/leave.lua", "Mutexes/minhold.lua"),
        RedisScript.Load("Mutexes/detach.lua"),
        RedisScript.Load("Mutexes/check.lua"),
        RedisScript.LoadGranting(holdOff, "Mutexes/force.lua"));
}
