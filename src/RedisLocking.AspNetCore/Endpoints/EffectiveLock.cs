using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Finds the lock that applies to an endpoint.</summary>
internal static class EffectiveLock
{
    /// <summary>The lock. Null if there is none, or if <c>[DisableLocking]</c> overrules it.</summary>
    public static LockedAttribute? Of(IReadOnlyList<object> metadata) => EffectiveAttribute<LockedAttribute, DisableLockingAttribute>.Of(metadata);

    /// <summary>Gives an endpoint of FastEndpoints that has no setting of its own the lock of its request class.</summary>
    public static Endpoint WithLockOfRequest(Endpoint endpoint) =>
        FastEndpoint.Of(endpoint) is { LockOfRequest: { } locked } fast
        && !endpoint.Metadata.Any(static one => one is LockedAttribute or DisableLockingAttribute)
            ? endpoint.With(run: null, locked, new LockOfRequest(fast.Request!))
            : endpoint;
}
