using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking;
using RedisLocking.AspNetCore.Idempotency;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds idempotent endpoints.</summary>
public static class IdempotencyServiceCollectionExtensions
{
    /// <summary>
    /// Adds the services for <c>app.UseIdempotency()</c>, and those of <see cref="LockingServiceCollectionExtensions.AddLocking"/>. Locks and answers come from the
    /// registered <see cref="ILockProvider"/> and <see cref="IAnswerStore"/>: also call <c>AddRedisLocking</c> or <c>AddInMemoryLocking</c>.
    /// </summary>
    /// <param name="services">The services to add to.</param>
    /// <param name="configure">Sets options. They are checked when the host starts. Can be called several times.</param>
    public static IServiceCollection AddIdempotency(this IServiceCollection services, Action<IdempotencyOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.AddLocking().AddOptions<IdempotencyOptions>().ValidateOnStart();
        if (configure is not null)
            options.Configure(configure);

        services.TryAddSingleton<Callers>();
        services.TryAddSingleton<IdempotentEndpoints>();
        services.TryAddSingleton<IdempotentRun>();
        return services;
    }
}
