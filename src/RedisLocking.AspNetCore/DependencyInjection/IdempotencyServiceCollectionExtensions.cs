using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking;
using RedisLocking.AspNetCore.Idempotency;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds idempotent endpoints.</summary>
public static class IdempotencyServiceCollectionExtensions
{
    /// <summary>
    /// Adds only the services for <c>app.UseIdempotency()</c> and <c>app.UseLocking()</c>. Prefer
    /// <see cref="LockingServiceCollectionExtensions.AddEndpointLocking"/>, which needs no second call.
    /// </summary>
    /// <param name="services">The services to add to.</param>
    /// <param name="configure">Sets options. They are checked when the host starts. Can be called several times.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [OverloadResolutionPriority(-1)]
    [SuppressMessage("ApiDesign", "RS0027", Justification = "The other overload does the same.")]
    public static IServiceCollection AddIdempotency(this IServiceCollection services, Action<IdempotencyOptions>? configure = null) =>
        Add(services, configure);

    // FastEndpoints has a method of this name too. The compiler chooses this overload within our class, and then prefers a method without params.
    /// <inheritdoc cref="AddIdempotency(IServiceCollection, Action{IdempotencyOptions}?)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IServiceCollection AddIdempotency(this IServiceCollection services, params Action<IdempotencyOptions>?[]? configure) =>
        Add(services, configure is null ? null : Delegate.Combine(configure) as Action<IdempotencyOptions>);

    private static IServiceCollection Add(IServiceCollection services, Action<IdempotencyOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.AddLocking().AddOptions<IdempotencyOptions>().ValidateOnStart();
        if (configure is not null)
            options.Configure(configure);

        services.TryAddSingleton(provider => ActivatorUtilities.CreateInstance<AnswerStoreCheck>(provider, services));
        services.TryAddSingleton<Callers>();
        services.TryAddSingleton<IdempotentEndpoints>();
        services.TryAddSingleton<IdempotentRun>();
        return services;
    }
}
