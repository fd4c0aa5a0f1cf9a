namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Finds the lock that applies to an endpoint.</summary>
internal static class EffectiveLock
{
    /// <summary>The lock. Null if there is none, or if <c>[DisableLocking]</c> overrules it.</summary>
    public static LockedAttribute? Of(IReadOnlyList<object> metadata) => EffectiveAttribute<LockedAttribute, DisableLockingAttribute>.Of(metadata);
}
