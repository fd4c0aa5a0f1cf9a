namespace RedisLocking.Core.Optimistic;

/// <summary>Rules for the lifetimes of entries that all stores share.</summary>
internal static class LifetimeRules
{
    /// <summary>A lease or a session has ended, so no entry can end with it.</summary>
    /// <param name="name">The name of the lock.</param>
    public static LockLostException Ended(LockName name) => new(name, $"The lease of '{name}' has ended, so no entry can end with it. Nothing was written.");
}
