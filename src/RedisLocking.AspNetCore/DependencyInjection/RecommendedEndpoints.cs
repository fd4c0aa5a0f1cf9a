using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Rejections;
using RedisLocking.AspNetCore.SetUp;

namespace RedisLocking.AspNetCore.DependencyInjection;

/// <summary>The part of <c>AddRedisLocks</c> for endpoints, which calls it by its name (<c>AttributeGuards</c>).</summary>
internal static class RecommendedEndpoints
{
    // Clients that send no key work as before, and a repeat gets the first answer also if it comes early. The size is Kestrel's own limit.
    private static readonly IdempotencyPolicy Idempotency = new() { RequireKey = false, Wait = TimeSpan.FromSeconds(30), MaxRequestBytes = 30_000_000 };

    public static void Add(IServiceCollection services)
    {
        services.AddEndpointLocking();
        services.AddSingleton(new LockedServiceMethods(services));

        // These come first, so that the application can change the defaults, and its handler of all exceptions does not make a conflict a 500.
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<IdempotencyOptions>>(
            new ConfigureOptions<IdempotencyOptions>(static options => options.DefaultPolicy = Idempotency)));
        services.Insert(0, ServiceDescriptor.Singleton<IExceptionHandler, LockExceptionHandler>());
        services.AddSingleton<IStartupFilter, LockExceptionHandler>();
    }
}
