using RedisLocking.Contention;
using RedisLocking.Mutexes;
using RedisLocking.Scripting;

namespace RedisLocking.Sessions;

/// <summary>The mutex's scripts for leases of a session. Those that grant a lock check the session first.</summary>
internal static class SessionScripts
{
    private const string Alive = "Sessions/alive.lua";

    public static readonly LockScripts All = Load(holdOff: null);

    private static readonly RedisScript Joint = LoadJoint(holdOff: null);

    /// <param name="holdOff">How long a server grants no locks after it was started, emptied or promoted. Null grants at once.</param>
    public static LockScripts For(TimeSpan? holdOff) => holdOff is null ? All : Load(holdOff);

    /// <summary>The script that takes several locks of a session.</summary>
    public static RedisScript JointFor(TimeSpan? holdOff) => holdOff is null ? Joint : LoadJoint(holdOff);

    private static RedisScript LoadJoint(TimeSpan? holdOff) => RedisScript.LoadGranting(holdOff, "MultiLocks/acquire.lua", Alive);

    private static LockScripts Load(TimeSpan? holdOff) => MutexScripts.For(holdOff) with
    {
        Acquire = RedisScript.LoadGranting(holdOff, "Mutexes/acquire.lua", Alive),
        Ask = RedisScript.LoadGranting(holdOff, "Mutexes/ask.lua", Alive),
        Stay = RedisScript.Load("Mutexes/stay.lua", Alive),
    };
}
