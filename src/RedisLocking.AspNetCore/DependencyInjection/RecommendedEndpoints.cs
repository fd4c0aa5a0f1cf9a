using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.AspNetCore.SetUp;
using RedisLocking.Core.Requests.SetUp;

namespace RedisLocking.AspNetCore.DependencyInjection;

/// <summary>Registers the endpoint services for <c>AddRedisLocks</c>. <c>AttributeGuards</c> loads this type and its method by name.</summary>
internal static class RecommendedEndpoints
{
    // By default, a request doesn't need an idempotency key, and a duplicate of a running request waits for that request's response.
    // MaxRequestBytes matches Kestrel's default limit for a request body.
    private static readonly IdempotencyPolicy DefaultIdempotencyPolicy = new()
    {
        RequireKey = false,
        Wait = TimeSpan.FromSeconds(30),
        MaxRequestBytes = 30_000_000,
    };

    public static void Add(IServiceCollection services)
    {
        services.AddEndpointLocking();
        services.AddSingleton(new LockedServiceMethods(services));

        // The defaults come first, so that the application can change them.
        var applyDefaults = new ConfigureOptions<IdempotencyOptions>(static options => options.DefaultPolicy = DefaultIdempotencyPolicy);
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<IdempotencyOptions>>(applyDefaults));
        services.AddSingleton<IStartupFilter, LockExceptionHandler>();
        AddExceptionHandlerFirst(services);
    }

    // LockExceptionHandler must run first. Otherwise, a catch-all exception handler of the application would return 500 for a lock conflict.
    private static void AddExceptionHandlerFirst(IServiceCollection services)
    {
        var registeredHandler = services.FirstOrDefault(static service =>
            service.ServiceType == typeof(IExceptionHandler) && service.ImplementationType == typeof(LockExceptionHandler));
        if (registeredHandler is not null)
            services.Remove(registeredHandler);

        HostBuildHook.InsertFirst(services, [ServiceDescriptor.Singleton<IExceptionHandler, LockExceptionHandler>()]);
    }
}
