using RedisLocking.Scripting;

namespace RedisLocking.MultiLocks;

/// <summary>Provides the script that acquires multiple locks atomically.</summary>
internal static class MultiLockScripts
{
    public static readonly ServerScript Acquire = Load(holdOff: null);

    /// <summary>Returns the script for the specified restart hold-off.</summary>
    /// <param name="holdOff">How long a server grants no locks after it was started, flushed or promoted, or null for no hold-off.</param>
    public static ServerScript For(TimeSpan? holdOff) => holdOff is null ? Acquire : Load(holdOff);

    private static ServerScript Load(TimeSpan? holdOff) => ServerScript.LoadGranting(holdOff, "MultiLocks/acquire.lua");
}
