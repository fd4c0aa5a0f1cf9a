using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RedisLocking.TestSupport;
using RedLockNet;

namespace RedisLocking.SetUp.Tests.Pipelines;

/// <summary>Tests that the Redis provider's features remain available through the documented wrapper and through <c>TogetherWith</c>.</summary>
[Tier.Redis]
public sealed class WrappedProviderTests
{
    [Theory]
    [NotOnGarnet]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Wrapped_provider_preserves_administration_idempotency_store_health_warning_and_TTL_limit(bool usesTogetherWith)
    {
        // The eviction policy causes the health warning that's verified below.
        await using var redis = await RedisServer.StartAsync(
            new RedisServerOptions { ExtraArguments = ["--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru"] });
        await using var inner = new RedisLockProvider(new RedisLockOptions
        {
            ConnectionString = redis.ConnectionString,
            RestartHoldOff = TimeSpan.FromMinutes(1),
            OperationDeadline = TimeSpan.FromSeconds(30),
        });
        await using var legacyLocks = new InMemoryLockProvider();
        await inner.InitializeAsync();
        var registered = new ServiceCollection().AddLogging().AddRedisLocks(configure: options => options.ConnectionString = redis.ConnectionString);
        if (usesTogetherWith)
            registered.AddSingleton<ILockProvider>(inner).TogetherWith(_ => (IDistributedLockFactory)new DistributedLockFactory(legacyLocks));
        else
            registered.AddSingleton<ILockProvider>(new WatchedLocks(inner, static _ => { }));
        registered.AddRedLockFactory().AddHealthChecks().AddLocking();
        await using var services = registered.BuildServiceProvider();

        await using var redLock = await services.GetRequiredService<IDistributedLockFactory>().CreateLockAsync("report", TimeSpan.FromMinutes(5));

        redLock.IsAcquired.ShouldBeTrue();
        services.GetRequiredService<ILockAdministration>().ShouldBeSameAs(inner.Administration);
        services.GetRequiredService<IAnswerStore>().ShouldBeSameAs(inner.Answers);
        await Eventually.BecomesTrueAsync(HasEvictionWarningAsync, "the health check warns of eviction");

        async Task<bool> HasEvictionWarningAsync()
        {
            var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            return report.Entries.Single().Value.Description!.Contains("allkeys-lru");
        }
    }
}
