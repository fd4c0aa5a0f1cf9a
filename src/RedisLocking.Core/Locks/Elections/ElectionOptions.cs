namespace RedisLocking.Core.Locks.Elections;

internal static class ElectionOptions
{
    /// <summary>Validates and returns the options of an election.</summary>
    /// <exception cref="NotSupportedException">An option that applies only to locks is set.</exception>
    public static LeaseOptions? Validate(LockName name, LeaseOptions? options) => options switch
    {
        { MinHold.Ticks: > 0 } =>
            throw new NotSupportedException(
                $"Election '{name}' cannot have a MinHold, because it would have no leader in that time. Remove MinHold, or use a mutex."),
        { ShareHeld: true } =>
            throw new NotSupportedException(
                $"Election '{name}' cannot have ShareHeld, because it has one leader. Remove ShareHeld, and pass the leadership to the code that needs it."),
        _ => options,
    };
}
