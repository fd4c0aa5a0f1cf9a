using System.Reflection;
using RedisLocking;

namespace Microsoft.AspNetCore.Builder;

/// <summary>For frameworks that have a class for each endpoint, and do not pass its attributes on to ASP.NET Core.</summary>
public static class LockAttributesEndpointConventionBuilderExtensions
{
    /// <summary>Gives the endpoint the <c>[Locked]</c>, <c>[Idempotent]</c>, <c>[Fenced]</c>, <c>[DisableLocking]</c> and <c>[DisableIdempotency]</c> of a class.</summary>
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="type">The class. Its own attributes win over those of its base classes.</param>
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
