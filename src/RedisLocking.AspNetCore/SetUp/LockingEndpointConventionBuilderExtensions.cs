using RedisLocking;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Frameworks;
using RedisLocking.Core.Attributes.SetUp;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Locks for endpoints and groups. The last lock applies, and an endpoint's own lock comes after that of its group.</summary>
public static class LockingEndpointConventionBuilderExtensions
{
    /// <summary>
    /// Runs the endpoint only while it holds the locks, like <c>[Locked("order:{id}")]</c>. By default, a request gets 409 if a lock is taken.
    /// Needs <c>AddRedisLocks()</c>. Only the last lock setting of an endpoint applies, so name all its locks in one call.
    /// </summary>
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="templates">One or more names, in the syntax of <see cref="LockTemplate"/>. If there are several, all are taken or none.</param>
    public static TBuilder RequireLock<TBuilder>(this TBuilder builder, params string[] templates)
        where TBuilder : IEndpointConventionBuilder =>
        builder.RequireLock(new LockedAttribute(templates));

    /// <summary>Runs the endpoint only while it holds the lock, with a policy of its own, such as a wait. Needs <c>AddRedisLocks()</c>.</summary>
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="template">The name, in the syntax of <see cref="LockTemplate"/>.</param>
    /// <param name="policy">How the lock is taken.</param>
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
    /// Runs the endpoint only while it holds the locks of the attribute, with its settings, such as a named policy, a wait or a TTL. Needs
    /// <c>AddRedisLocks()</c>.
    /// </summary>
    public static TBuilder RequireLock<TBuilder>(this TBuilder builder, LockedAttribute locked)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(locked);
        builder.Add(endpoint => endpoint.Metadata.Add(locked));
        builder.Add(MinimalApiFilter.AddTo);
        UnregisteredConvention.Guard(builder, AttributeWithoutReader.Locked, EffectiveLock.Of);
        return builder;
    }

    /// <summary>The endpoint takes no lock, although its group does. Same as <see cref="DisableLockingAttribute"/>.</summary>
    public static TBuilder DisableLocking<TBuilder>(this TBuilder builder)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Add(static endpoint => endpoint.Metadata.Add(EffectiveAttribute<LockedAttribute, DisableLockingAttribute>.OffByConvention));
        return builder;
    }
}
