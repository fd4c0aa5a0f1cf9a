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
using RedisLocking.Core.Attributes.Messages;
using RedisLocking.Core.Attributes.Transactions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds locks for endpoints.</summary>
public static class LockingServiceCollectionExtensions
{
    /// <summary>
    /// Makes <c>[Locked]</c> and <c>[Idempotent]</c> work on endpoints, without a call to add middleware. Also call <c>AddRedisLocking</c> or
    /// <c>AddInMemoryLocking</c>, before or after. The method may be called several times. <c>builder.AddRedisLocks()</c> includes it.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="locking">Sets the options of locks, which are checked when the host starts.</param>
    /// <param name="idempotency">Sets the options of idempotent endpoints.</param>
    /// <remarks>
    /// The lock is held around the endpoint and its filters. If a middleware must run under it too, such as one that commits a transaction,
    /// call <c>app.UseIdempotency()</c> and <c>app.UseLocking()</c> before that middleware.
    /// </remarks>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IServiceCollection AddEndpointLocking(this IServiceCollection services, Action<LockingOptions>? locking = null, Action<IdempotencyOptions>? idempotency = null) =>
        services.AddLocking(locking).AddIdempotency(idempotency).Replace(ServiceDescriptor.Singleton(static provider => new MissingMiddleware(provider, supplies: true)));

    /// <summary>
    /// Adds only the services for <c>app.UseLocking()</c>, and nothing for MediatR. Prefer <see cref="AddEndpointLocking"/>, which needs
    /// no second call.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="configure">Sets options, which are checked when the host starts. The method may be called several times.</param>
    [EditorBrowsable(EditorBrowsableState.Never)] // It is easily taken for the AddLocking inside of AddMediatR.
    public static IServiceCollection AddLocking(this IServiceCollection services, Action<LockingOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.AddOptions<LockingOptions>().ValidateOnStart();
        if (configure is not null)
            options.Configure(configure);
        if (services.Any(service => service.ServiceType == typeof(RequestLocker)))
            return services;

        services.AddSingleton<IValidateOptions<LockingOptions>, LockingOptionsValidator>();
        services.AddSingleton<IConfigureOptions<LockPolicies>, SharedPolicies>();
        services.AddMetrics();
        services.TryAddSingleton<ILockLeaseAccessor, LockLeaseAccessor>();
        services.TryAddScoped<ILockLease>(InjectedLease.Of);
        services.AddSingleton<RequestMetrics>();
        services.AddSingleton<LockRejections>();
        services.AddSingleton<EndpointLocks>();
        services.AddSingleton<EndpointCheck>();
        services.AddSingleton<ValueCheck>();
        services.AddSingleton<RequestLocker>();
        services.AddSingleton<FencedEndpoints>();
        services.AddSingleton<FencedRequests>();
        services.AddHttpContextAccessor().AddSingleton<HttpCaller, CurrentHttpCaller>();
        ScopeIdentity.Add(services);
        services.AddExceptionHandler<LockExceptionHandler>().AddSingleton<IDeveloperPageExceptionFilter, LockExceptionHandler>();
        EndpointGuards.Add(services);
        ProblemPageFallback.Add(services);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IApiDescriptionProvider, LockedApiDescriptions>());
        return services;
    }
}
