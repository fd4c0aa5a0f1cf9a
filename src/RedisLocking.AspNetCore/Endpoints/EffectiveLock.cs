using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Finds the lock that applies to an endpoint.</summary>
internal static class EffectiveLock
{
    /// <summary>Returns the lock attribute, or null if there's none or <c>[DisableLocking]</c> overrides it.</summary>
    public static LockedAttribute? Find(IReadOnlyList<object> metadata) => EffectiveAttribute<LockedAttribute, DisableLockingAttribute>.Find(metadata);

    /// <summary>Adds the lock of the request class to a FastEndpoints endpoint, unless the endpoint has its own lock setting.</summary>
    public static Endpoint AddRequestClassLock(Endpoint endpoint)
    {
        if (FastEndpoint.Find(endpoint) is not { RequestClassLock: { } locked } fastEndpoint)
            return endpoint;

        var hasLockSetting = endpoint.Metadata.Any(static item => item is LockedAttribute or DisableLockingAttribute);
        return hasLockSetting ? endpoint : endpoint.With(run: null, locked, new RequestClassLockMetadata(fastEndpoint.RequestType!));
    }
}
