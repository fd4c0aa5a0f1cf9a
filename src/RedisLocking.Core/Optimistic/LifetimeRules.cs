namespace RedisLocking.Core.Optimistic;

/// <summary>Defines the rules for entry lifetimes that all stores share.</summary>
internal static class LifetimeRules
{
    /// <summary>Creates the exception for an attempt to bind an entry to a lease or session that is no longer valid.</summary>
    /// <param name="name">The name of the lock.</param>
    public static LockLostException CreateLeaseLostException(LockName name) =>
        new(name, $"The lease of '{name}' is no longer valid, so it cannot be used as the lifetime of an entry. Nothing was written.");
}
