namespace RedisLocking.Leases;

/// <summary>Represents a lease or session that can be used as the lifetime of entries in a versioned store.</summary>
internal interface ILifetimeOwner
{
    bool HasEnded { get; }

    /// <summary>
    /// Registers an action that runs outside any gate when the lease or session becomes invalid. To avoid a race, check
    /// <see cref="HasEnded"/> afterward.
    /// </summary>
    void RegisterEndCallback(Action action);
}

/// <summary>Adds actions to the delegate field of an <see cref="ILifetimeOwner"/>. The field is null for most instances.</summary>
internal static class LifetimeCallbacks
{
    public static void Add(ref Action? field, Action action)
    {
        while (true)
        {
            var previous = Volatile.Read(ref field);
            var observed = Interlocked.CompareExchange(ref field, previous + action, previous);
            if (observed == previous)
                return;
        }
    }
}
