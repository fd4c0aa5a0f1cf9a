using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>How an application gets its locks: the code of docs/locks.md, docs/redis.md and docs/telemetry.md.</summary>
internal static class Registrations
{
    public static void Register(IServiceCollection services, IConfiguration configuration)
    {
        #region register
        services.AddRedisLocking("localhost:6379", options => options.Ttl = TimeSpan.FromMinutes(2));
        services.AddRedisLocking(configuration.GetSection("Locks"));
        services.AddRedisLocking(); // the IConnectionMultiplexer that you registered
        services.AddRedisLocking(provider => provider.GetRequiredKeyedService<IConnectionMultiplexer>("locks"));
        services.AddKeyedRedisLocking("billing", "billing-redis:6379"); // for [FromKeyedServices("billing")]
        services.AddInMemoryLocking(); // no Redis: the locks of this process
        #endregion
    }

    public static void UseOwnClient(IServiceCollection services)
    {
        #region own-client
        var options = ConfigurationOptions.Parse("localhost:6379");
        options.AbortOnConnectFail = false;                      // a missing Redis does not stop the start
        options.BacklogPolicy = BacklogPolicy.FailFast;          // a call that was not sent fails at once, and is made again
        options.ReconnectRetryPolicy = new LinearRetry(500);     // tries to reconnect every half second
        services.AddSingleton<IConnectionMultiplexer>(_ => ConnectionMultiplexer.Connect(options));
        services.AddRedisLocking();
        #endregion
    }

    public static void UseAspire(WebApplicationBuilder builder)
    {
        #region aspire
        builder.Services.AddRedisLocking(builder.Configuration.GetConnectionString("cache")!);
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
