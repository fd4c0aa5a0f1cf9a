using RedisLocking.Acquisition;
using RedisLocking.Mutexes;
using RedisLocking.Scripting;

namespace RedisLocking.Sessions;

/// <summary>Provides the mutex scripts for leases in a session. The scripts that grant a lock check the session first.</summary>
internal static class SessionScripts
{
    private const string SessionCheckFile = "Sessions/alive.lua";

    public static readonly LockScripts All = Load(holdOff: null);

    private static readonly ServerScript DefaultMultiLockScript = LoadMultiLockScript(holdOff: null);

    /// <summary>Returns the scripts for the specified restart hold-off.</summary>
    /// <param name="holdOff">How long a server grants no locks after it was started, flushed or promoted, or null for no hold-off.</param>
    public static LockScripts For(TimeSpan? holdOff) => holdOff is null ? All : Load(holdOff);

    /// <summary>Returns the script that acquires multiple locks in a session.</summary>
    public static ServerScript GetMultiLockScript(TimeSpan? holdOff) => holdOff is null ? DefaultMultiLockScript : LoadMultiLockScript(holdOff);

    private static ServerScript LoadMultiLockScript(TimeSpan? holdOff) => ServerScript.LoadGranting(holdOff, "MultiLocks/acquire.lua", SessionCheckFile);

    private static LockScripts Load(TimeSpan? holdOff) => MutexScripts.For(holdOff) with
    {
        Acquire = ServerScript.LoadGranting(holdOff, "Mutexes/acquire.lua", SessionCheckFile),
        Poll = ServerScript.LoadGranting(holdOff, "Mutexes/ask.lua", SessionCheckFile),
        KeepAlive = ServerScript.Load("Mutexes/stay.lua", SessionCheckFile),
    };
}
