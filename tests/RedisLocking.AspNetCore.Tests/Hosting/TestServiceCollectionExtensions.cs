using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.AspNetCore.Tests.Hosting;

internal static class TestServiceCollectionExtensions
{
    /// <summary>Calls <c>AddRedisLocks</c>, and replaces its provider with the one that the test has already registered.</summary>
    public static IServiceCollection AddRedisLocksWithTestProvider(
        this IServiceCollection services, Action<LockingOptions>? locking = null, Action<IdempotencyOptions>? idempotency = null)
    {
        var testProvider = services.Last(service => service.ServiceType == typeof(ILockProvider));
        services.AddRedisLocks().Add(testProvider);
        if (locking is not null)
            services.Configure(locking);
        if (idempotency is not null)
            services.Configure(idempotency);
        return services;
    }

    /// <summary>Calls <c>AddRedisLocks</c> for the specified Redis server, which replaces the provider that the test has registered.</summary>
    public static IServiceCollection AddRedisLocksOn(this IServiceCollection services, string connectionString, TimeSpan operationDeadline) =>
        services.AddRedisLocks(configure: options =>
        {
            options.ConnectionString = connectionString;
            options.OperationDeadline = operationDeadline;
        });
}
