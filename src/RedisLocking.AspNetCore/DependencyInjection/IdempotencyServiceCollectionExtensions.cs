using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.SetUp;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that register the services for idempotent endpoints.</summary>
public static class IdempotencyServiceCollectionExtensions
{
    /// <summary>
    /// Adds only the services that <c>app.UseIdempotency()</c> and <c>app.UseLocking()</c> require. Prefer <c>builder.AddRedisLocks()</c>, which
    /// doesn't require these middleware calls. This method can be called multiple times.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">A callback that configures the options, which are validated at startup.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [OverloadResolutionPriority(-1)]
    [SuppressMessage("ApiDesign", "RS0027", Justification = "The other overload does the same.")]
    public static IServiceCollection AddIdempotency(this IServiceCollection services, Action<IdempotencyOptions>? configure = null) =>
        AddIdempotencyCore(services, configure);

    // This overload avoids an ambiguous call in applications that use FastEndpoints, which also has an AddIdempotency method. Within this class, the
    // compiler chooses this overload because of its priority. It then prefers the FastEndpoints method, if that's in scope, because this overload has
    // a params parameter.
    /// <inheritdoc cref="AddIdempotency(IServiceCollection, Action{IdempotencyOptions}?)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IServiceCollection AddIdempotency(this IServiceCollection services, params Action<IdempotencyOptions>?[]? configure)
    {
        var combinedCallback = configure is null ? null : Delegate.Combine(configure) as Action<IdempotencyOptions>;
        return AddIdempotencyCore(services, combinedCallback);
    }

    private static IServiceCollection AddIdempotencyCore(IServiceCollection services, Action<IdempotencyOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.AddLocking().AddOptions<IdempotencyOptions>().ValidateOnStart();
        if (configure is not null)
            options.Configure(configure);

        services.TryAddSingleton(provider => ActivatorUtilities.CreateInstance<AnswerStoreCheck>(provider, services));
        services.TryAddSingleton<CallerResolver>();
        services.TryAddSingleton<DuplicateResponder>();
        services.TryAddSingleton<EndpointListProvider>(static provider => provider.GetRequiredService<ApplicationEndpoints>().GetCurrentEndpoints);
        services.TryAddSingleton<IdempotentEndpoints>();
        services.TryAddSingleton<IdempotentRun>();
        return services;
    }
}
