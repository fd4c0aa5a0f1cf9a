namespace RedisLocking.Core.Locks.Elections;

/// <summary>Validates the <see cref="LeaseOptions"/> of an election.</summary>
internal static class ElectionOptions
{
    /// <summary>Validates and returns the options of an election.</summary>
    /// <exception cref="NotSupportedException">An option that applies only to locks is set.</exception>
    public static LeaseOptions? Validate(LockName name, LeaseOptions? options)
    {
        if (options is { MinHold.Ticks: > 0 })
        {
            throw new NotSupportedException(
                $"Election '{name}' cannot have a MinHold, because it would have no leader until that time elapses. Remove MinHold, or use a mutex.");
        }

        if (options is { ShareHeld: true })
        {
            throw new NotSupportedException(
                $"Election '{name}' cannot have ShareHeld, because it has one leader. Remove ShareHeld, and pass the leadership to the code that needs it.");
        }

        return options;
    }
}
