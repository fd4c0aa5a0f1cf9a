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
