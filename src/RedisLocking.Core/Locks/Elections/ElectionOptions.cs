namespace RedisLocking.Core.Locks.Elections;

internal static class ElectionOptions
{
    /// <summary>Returns the options.</summary>
    /// <exception cref="NotSupportedException">They have a setting that only locks have.</exception>
    public static LeaseOptions? Checked(LockName name, LeaseOptions? options) => options switch
    {
        { MinHold.Ticks: > 0 } => throw new NotSupportedException($"Election '{name}' cannot have a MinHold, because it would have no leader in that time. Remove MinHold, or use a mutex."),
        { ShareHeld: true } => throw new NotSupportedException($"Election '{name}' cannot have ShareHeld, because it has one leader. Remove ShareHeld, and pass the leadership to the code that needs it."),
        _ => options,
    };
}
