using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The registration examples in docs/operations.</summary>
internal static class Registrations
{
    public static void Register(IHostApplicationBuilder builder)
    {
        #region set-up
        builder.AddRedisLocks();                       // Uses ConnectionStrings:Redis.
        builder.AddRedisLocks("cache");                // Uses ConnectionStrings:cache.
        builder.AddRedisLocks(connectionName: null);   // Uses the registered IConnectionMultiplexer.
        builder.AddRedisLocks(configure: options => options.ConnectionString = "localhost:6379");
        #endregion
    }

    public static void RegisterKeyedProvider(IHostApplicationBuilder builder)
    {
        #region keyed-provider
        builder.Services.AddKeyedRedisLocking("billing", "billing-redis:6379");
        #endregion
    }

    public static void UseOwnClient(IHostApplicationBuilder builder)
    {
        #region own-client
        var options = ConfigurationOptions.Parse("localhost:6379");
        options.AbortOnConnectFail = false;                    // Start even if Redis is unavailable.
        options.ReconnectRetryPolicy = new LinearRetry(500);   // Try to reconnect every 500 ms.
        options.ConfigCheckSeconds = 1;                        // Detect a promoted replica.
        builder.Services.AddSingleton<IConnectionMultiplexer>(_ => ConnectionMultiplexer.Connect(options));
        builder.AddRedisLocks(connectionName: null);
        #endregion
    }

    public static void Observe(IServiceCollection services)
    {
        #region telemetry
        services.AddOpenTelemetry()
            .WithMetrics(metrics => metrics.AddMeter("RedisLocking", "RedisLocking.AspNetCore"))
            .WithTracing(traces => traces.AddSource("RedisLocking"));
        #endregion
    }
}
