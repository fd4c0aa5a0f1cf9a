using RedisLocking.Scripting;

namespace RedisLocking.MultiLocks;

/// <summary>The script that takes several locks at once.</summary>
internal static class JointScripts
{
    public static readonly RedisScript Acquire = Load(holdOff: null);

    /// <param name="holdOff">How long a server grants no locks after it was started, emptied or promoted. Null grants at once.</param>
    public static RedisScript For(TimeSpan? holdOff) => holdOff is null ? Acquire : Load(holdOff);

    private static RedisScript Load(TimeSpan? holdOff) => RedisScript.LoadGranting(holdOff, "MultiLocks/acquire.lua");
}
