using RedisLocking.Scripting;

namespace RedisLocking.MultiLocks;

/// <summary>Provides the script that acquires multiple locks atomically.</summary>
internal static class MultiLockScripts
{
    public static readonly RedisScript Acquire = Load(holdOff: null);

    /// <summary>Returns the script for the specified restart hold-off.</summary>
    /// <param name="holdOff">How long a server grants no locks after it was started, flushed or promoted, or null for no hold-off.</param>
    public static RedisScript For(TimeSpan? holdOff) => holdOff is null ? Acquire : Load(holdOff);

    private static RedisScript Load(TimeSpan? holdOff) => RedisScript.LoadGranting(holdOff, "MultiLocks/acquire.lua");
}
