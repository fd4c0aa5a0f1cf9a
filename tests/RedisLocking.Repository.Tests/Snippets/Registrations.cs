using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>How an application gets its locks: the code of docs/set-up.md, docs/redis.md and docs/telemetry.md.</summary>
internal static class Registrations
{
    public static void Register(IHostApplicationBuilder builder)
    {
        #region set-up
        builder.AddRedisLocks();                       // ConnectionStrings:Redis
        builder.AddRedisLocks("cache");                // ConnectionStrings:cache
        builder.AddRedisLocks(connectionName: null);   // the IConnectionMultiplexer that you registered
        builder.AddRedisLocks(configure: options => options.ConnectionString = "localhost:6379");
        #endregion
    }

    public static void Register(IServiceCollection services, IConfiguration configuration)
    {
        #region register
        services.AddRedisLocking("localhost:6379", options => options.Ttl = TimeSpan.FromMinutes(2));
        services.AddRedisLocking(configuration.GetSection("Locks"));
        services.AddRedisLocking(); // the IConnectionMultiplexer that you registered
        services.AddRedisLocking(provider => provider.GetRequiredKeyedService<IConnectionMultiplexer>("locks"));
        services.AddKeyedRedisLocking("billing", "billing-redis:6379"); // for [FromKeyedServices("billing")]
        #endregion
    }

    public static void UseOwnClient(IHostApplicationBuilder builder)
    {
        #region own-client
        var options = ConfigurationOptions.Parse("localhost:6379");
        options.AbortOnConnectFail = false;                      // a missing Redis does not stop the start
        options.BacklogPolicy = BacklogPolicy.FailFast;          // a call that was not sent fails at once, and is made again
        options.ReconnectRetryPolicy = new LinearRetry(500);     // tries to reconnect every half second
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
