using RedisLocking;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Frameworks;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.Core.Requests.SetUp;

namespace Microsoft.AspNetCore.Builder;

/// <summary>
/// Provides extension methods that configure idempotency for endpoints and route groups. The last setting applies, so an endpoint's setting overrides
/// its group's setting.
/// </summary>
public static class IdempotencyEndpointConventionBuilderExtensions
{
    /// <summary>Runs a request once for each <c>Idempotency-Key</c>, as <see cref="IdempotentAttribute"/> does.</summary>
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="policy">The name of a policy in <see cref="IdempotencyOptions"/>. Null uses the default policy.</param>
    public static TBuilder RequireIdempotency<TBuilder>(this TBuilder builder, string? policy = null)
        where TBuilder : IEndpointConventionBuilder =>
        builder.RequireIdempotency(new IdempotentAttribute { Policy = policy });

    /// <summary>Runs a request once for each <c>Idempotency-Key</c>, using the specified policy instead of a named one.</summary>
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="policy">The policy.</param>
    public static TBuilder RequireIdempotency<TBuilder>(this TBuilder builder, IdempotencyPolicy policy)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(policy);
        var idempotent = new IdempotentAttribute();
        builder.RequireIdempotency(idempotent);
        builder.Add(endpoint => endpoint.Metadata.Add(new InlineIdempotencyPolicy(idempotent, policy)));
        return builder;
    }

    /// <summary>Runs a request once for each <c>Idempotency-Key</c>, using the settings of the specified attribute.</summary>
    public static TBuilder RequireIdempotency<TBuilder>(this TBuilder builder, IdempotentAttribute idempotent)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(idempotent);
        builder.Add(endpoint => endpoint.Metadata.Add(idempotent));
        builder.Add(MinimalApiFilter.AddTo);
        UnregisteredConvention.Guard(builder, UnenforcedAttributeUsage.Idempotent, IdempotentEndpoints.FindEffectiveAttribute);
        return builder;
    }

    /// <summary>Disables idempotency for an endpoint whose group enables it, as <see cref="DisableIdempotencyAttribute"/> does.</summary>
    public static TBuilder DisableIdempotency<TBuilder>(this TBuilder builder)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Add(static endpoint => endpoint.Metadata.Add(EffectiveAttribute<IdempotentAttribute, DisableIdempotencyAttribute>.DisabledByConvention));
        return builder;
    }
}
