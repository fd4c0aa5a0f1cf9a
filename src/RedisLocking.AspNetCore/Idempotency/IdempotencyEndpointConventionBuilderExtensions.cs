using RedisLocking;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.Core.Attributes.SetUp;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Idempotency for endpoints and groups of them. The last setting applies, and an endpoint's own comes after its group's.</summary>
public static class IdempotencyEndpointConventionBuilderExtensions
{
    /// <summary>Runs a request once for each <c>Idempotency-Key</c>, as <see cref="IdempotentAttribute"/> does.</summary>
    /// <param name="builder">The endpoint or group.</param>
    /// <param name="policy">The name of a policy in <see cref="IdempotencyOptions"/>. Null uses the default policy.</param>
    public static TBuilder RequireIdempotency<TBuilder>(this TBuilder builder, string? policy = null)
        where TBuilder : IEndpointConventionBuilder =>
        builder.RequireIdempotency(new IdempotentAttribute { Policy = policy });

    /// <summary>Same as <see cref="RequireIdempotency{TBuilder}(TBuilder, string?)"/>, with a policy of its own.</summary>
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

    /// <summary>Same as <see cref="RequireIdempotency{TBuilder}(TBuilder, string?)"/>, with all settings of the attribute.</summary>
    public static TBuilder RequireIdempotency<TBuilder>(this TBuilder builder, IdempotentAttribute idempotent)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(idempotent);
        builder.Add(endpoint => endpoint.Metadata.Add(idempotent));
        UnregisteredConvention.Guard(builder, AttributeWithoutReader.Idempotent, IdempotentEndpoints.Effective);
        return builder;
    }

    /// <summary>The endpoint ignores the <c>Idempotency-Key</c>, although its group does not, as with <see cref="DisableIdempotencyAttribute"/>.</summary>
    public static TBuilder DisableIdempotency<TBuilder>(this TBuilder builder)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Add(static endpoint => endpoint.Metadata.Add(EffectiveAttribute<IdempotentAttribute, DisableIdempotencyAttribute>.OffByConvention));
        return builder;
    }
}
