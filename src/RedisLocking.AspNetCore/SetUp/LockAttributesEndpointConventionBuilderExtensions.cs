using System.Reflection;
using RedisLocking;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Provides extension methods for frameworks that define each endpoint as a class, but don't add its attributes to the endpoint metadata.</summary>
public static class LockAttributesEndpointConventionBuilderExtensions
{
    /// <summary>
    /// Applies the <c>[Locked]</c>, <c>[Idempotent]</c>, <c>[Fenced]</c>, <c>[DisableLocking]</c>, and <c>[DisableIdempotency]</c> attributes of a
    /// class to the endpoint.
    /// </summary>
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="type">The class. Its attributes take precedence over the attributes of its base classes.</param>
    /// <remarks>
    /// With FastEndpoints, the library adds pre-processors before and after yours that compare the bound request with the lock name. If they reject a
    /// request, post-processors see an <c>OperationCanceledException</c>. They aren't available with native AOT, which is logged at startup.
    /// </remarks>
    public static TBuilder WithLockAttributesOf<TBuilder>(this TBuilder builder, Type type)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(type);
        if (type.BaseType is { } baseType)
            builder.WithLockAttributesOf(baseType);
        foreach (var attribute in type.GetCustomAttributes<Attribute>(inherit: false))
        {
            if (attribute is LockedAttribute locked)
                builder.RequireLock(locked);
            else if (attribute is IdempotentAttribute idempotent)
                builder.RequireIdempotency(idempotent);
            else if (attribute is IFencedWork or DisableLockingAttribute or DisableIdempotencyAttribute)
                builder.WithMetadata(attribute);
        }

        return builder;
    }
}
