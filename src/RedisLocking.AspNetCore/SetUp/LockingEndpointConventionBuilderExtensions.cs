using RedisLocking;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Frameworks;
using RedisLocking.Core.Requests.SetUp;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Provides extension methods that lock endpoints and groups. The last lock setting applies, so an endpoint overrides its group.</summary>
public static class LockingEndpointConventionBuilderExtensions
{
    /// <summary>
    /// Requires a request to acquire the specified locks before the endpoint runs, like <c>[Locked("order:{id}")]</c>. By default, the response is
    /// 409 if another caller holds a lock. Requires <c>AddRedisLocks()</c>.
    /// </summary>
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="templates">One or more lock names in <see cref="LockTemplate"/> syntax. Either all locks are acquired or none.</param>
    /// <remarks>
    /// Only the last lock setting of an endpoint applies, so specify all its locks in one call. If that omits a lock of another setting, the
    /// application fails to start unless you pass an attribute that sets <see cref="LockedAttribute.Replaces"/>.
    /// </remarks>
    public static TBuilder RequireLock<TBuilder>(this TBuilder builder, params string[] templates)
        where TBuilder : IEndpointConventionBuilder =>
        builder.RequireLock(new LockedAttribute(templates));

    /// <summary>Requires a request to acquire the specified lock with the specified policy before the endpoint runs. Requires <c>AddRedisLocks()</c>.</summary>
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="template">The lock name in <see cref="LockTemplate"/> syntax.</param>
    /// <param name="policy">The policy that controls how the lock is acquired, such as the wait time.</param>
    public static TBuilder RequireLock<TBuilder>(this TBuilder builder, string template, LockPolicy policy)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(policy);
        var locked = new LockedAttribute(template);
        builder.RequireLock(locked);
        builder.Add(endpoint => endpoint.Metadata.Add(new InlinePolicy(locked, policy)));
        return builder;
    }

    /// <summary>
    /// Requires a request to acquire the locks of the specified attribute before the endpoint runs. The attribute's settings apply, such as a named
    /// policy, a wait time, or a TTL. Requires <c>AddRedisLocks()</c>.
    /// </summary>
    public static TBuilder RequireLock<TBuilder>(this TBuilder builder, LockedAttribute locked)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(locked);
        builder.Add(endpoint => endpoint.Metadata.Add(locked));
        builder.Add(MinimalApiFilter.AddTo);
        UnregisteredConvention.Guard(builder, UnenforcedAttributeUsage.Locked, EffectiveLock.Find);
        return builder;
    }

    /// <summary>Disables locking for the endpoint, even if its group is locked. Equivalent to <see cref="DisableLockingAttribute"/>.</summary>
    public static TBuilder DisableLocking<TBuilder>(this TBuilder builder)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Add(static endpoint => endpoint.Metadata.Add(EffectiveAttribute<LockedAttribute, DisableLockingAttribute>.DisabledByConvention));
        return builder;
    }
}
