using System.ComponentModel;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using RedisLocking;
using RedisLocking.AspNetCore.ApiDescriptions;
using RedisLocking.AspNetCore.Configuration;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Problems;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.AspNetCore.Requests;
using RedisLocking.AspNetCore.SetUp;
using RedisLocking.AspNetCore.Transactions;
using RedisLocking.Core.Logging;
using RedisLocking.Core.Requests.Messages;
using RedisLocking.Core.Requests.Transactions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that register the services for locked endpoints.</summary>
public static class LockingServiceCollectionExtensions
{
    /// <summary>
    /// Enables <c>[Locked]</c> and <c>[Idempotent]</c> on endpoints, without requiring middleware calls. A lock provider must also be registered,
    /// before or after this call. <c>builder.AddRedisLocks()</c> does both. This method can be called multiple times.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="locking">A callback that configures the locking options, which are validated at startup.</param>
    /// <param name="idempotency">A callback that configures the idempotency options.</param>
    /// <remarks>
    /// The lock is held while the endpoint and its filters run. If middleware must also run under the lock, for example to commit a transaction, call
    /// <c>app.UseIdempotency()</c> and <c>app.UseLocking()</c> before that middleware.
    /// </remarks>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IServiceCollection AddEndpointLocking(
        this IServiceCollection services, Action<LockingOptions>? locking = null, Action<IdempotencyOptions>? idempotency = null) =>
        services.AddLocking(locking)
            .AddIdempotency(idempotency)
            .Replace(ServiceDescriptor.Singleton(static provider => new EndpointPipeline(provider, addsMiddleware: true)));

    /// <summary>
    /// Adds only the services that <c>app.UseLocking()</c> requires, and none for MediatR. Prefer <c>builder.AddRedisLocks()</c>, which doesn't
    /// require the middleware call. This method can be called multiple times.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">A callback that configures the options, which are validated at startup.</param>
    [EditorBrowsable(EditorBrowsableState.Never)] // Easily confused with the AddLocking method that's called inside AddMediatR.
    public static IServiceCollection AddLocking(this IServiceCollection services, Action<LockingOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.AddOptions<LockingOptions>().ValidateOnStart();
        if (configure is not null)
            options.Configure(configure);

        var isAlreadyRegistered = services.Any(service => service.ServiceType == typeof(RequestLocker));
        if (!isAlreadyRegistered)
            AddLockingServices(services);
        return services;
    }

    private static void AddLockingServices(IServiceCollection services)
    {
        services.AddSingleton<IValidateOptions<LockingOptions>, LockingOptionsValidator>();
        services.AddSingleton<IConfigureOptions<LockPolicies>, SharedPolicies>();
        services.AddMetrics();
        services.TryAddSingleton<ILockLeaseAccessor, LockLeaseAccessor>();
        services.TryAddScoped<ILockLease>(InjectedLease.Create);
        services.TryAddSingleton<OutageLog>();
        services.AddSingleton<RequestMetrics>();
        services.AddSingleton<LockRejections>();
        services.AddSingleton<EndpointLocks>();
        services.AddSingleton<EndpointCheck>();
        services.AddSingleton<ValueCheck>();
        services.AddSingleton<RequestLocker>();
        services.AddSingleton<FencedEndpoints>();
        services.AddSingleton<FencedRequests>();
        services.AddHttpContextAccessor();
        services.AddSingleton<HttpCaller, CurrentHttpCaller>();
        ScopeIdentity.Add(services);
        services.AddExceptionHandler<LockExceptionHandler>();
        services.AddSingleton<IDeveloperPageExceptionFilter, LockExceptionHandler>();
        EndpointGuards.Add(services);
        ProblemPageFallback.Add(services);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IApiDescriptionProvider, LockedApiDescriptions>());
    }
}
