using Medallion.Threading;
using Medallion.Threading.Redis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;
using RedLockNet;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests the startup warning about an original library that is still registered in addition to its adapter.</summary>
[Tier.Redis]
public sealed class OldRegistrationTests(RedisServerFixture redis) : IDisposable
{
    private readonly RecordedLog _log = new(LogLevel.Warning);
    private readonly ConnectionMultiplexer _connection = ConnectionMultiplexer.Connect(redis.Server.ConnectionString);
    private readonly IServiceCollection _services = new ServiceCollection().AddInMemoryLocking();

    public void Dispose()
    {
        _connection.Dispose();
        _log.Dispose();
    }

    [Fact]
    public Task Startup_warns_once_if_the_original_factory_is_registered_as_its_class()
    {
        // Adding the adapter twice must not duplicate the warning.
        _services.AddRedLockFactory().AddRedLockFactory().AddSingleton(_ => CreateRedLockFactory());

        return ShouldWarnAsync("RedLockFactory has a registration");
    }

    [Fact]
    public Task Startup_warns_if_the_original_provider_is_registered_as_an_instance()
    {
        _services.AddSingleton<IDistributedSemaphoreProvider>(CreateRedisProvider()).AddDistributedLockProviders();

        return ShouldWarnAsync("IDistributedSemaphoreProvider has a registration");
    }

    [Fact]
    public Task Startup_warns_if_a_later_factory_replaces_the_adapter_with_the_original()
    {
        _services.AddRedLockFactory().AddSingleton<IDistributedLockFactory>(_ => CreateRedLockFactory());

        return ShouldWarnAsync("IDistributedLockFactory has a registration");
    }

    [Fact]
    public Task Startup_warns_about_a_factory_that_the_adapter_replaces_without_running_it()
    {
        _services.AddSingleton<IDistributedLockProvider>(_ => throw new InvalidOperationException()).AddDistributedLockProviders();

        return ShouldWarnAsync("IDistributedLockProvider has a registration");
    }

    [Fact]
    public Task Startup_does_not_warn_if_only_the_adapters_are_registered()
    {
        _services.AddRedLockFactory().AddRedLockFactory(TimeSpan.Zero).AddDistributedLockProviders().AddDistributedLockProviders();

        return ShouldNotWarnAsync();
    }

    [Fact]
    public Task Startup_does_not_warn_if_TogetherWith_is_registered()
    {
        _services.AddSingleton(_ => CreateRedLockFactory()).TogetherWith(services => services.GetRequiredService<RedLockFactory>()).AddRedLockFactory();

        return ShouldNotWarnAsync();
    }

    [Fact]
    public async Task Startup_does_not_warn_if_the_application_calls_TogetherWith_on_its_provider()
    {
        using var locks = new InMemoryLockProvider();
        var original = CreateRedisProvider();
        _services.AddSingleton(original).AddSingleton(locks.TogetherWith(original)).AddDistributedLockProviders();

        await ShouldNotWarnAsync();
    }

    [Fact]
    public Task Startup_does_not_warn_about_a_keyed_original_or_a_factory_that_returns_another_class()
    {
        _services.AddKeyedSingleton<IDistributedLockProvider>("separate", CreateRedisProvider()).AddDistributedLockProviders();
        _services.AddSingleton<IDistributedLockProvider>(services => services.GetRequiredService<DistributedSynchronizationProvider>());

        return ShouldNotWarnAsync();
    }

    [Fact]
    public Task Startup_does_not_warn_if_a_test_adds_the_adapter_on_test_locks()
    {
        _services.AddSingleton<IDistributedLockFactory>(_ => CreateRedLockFactory()).AddTestLocking().AddRedLockFactory();

        return ShouldNotWarnAsync();
    }

    [Fact]
    public Task Startup_succeeds_if_a_factory_that_the_check_runs_throws()
    {
        _services.AddRedLockFactory().AddSingleton<IDistributedLockFactory>(_ => throw new InvalidOperationException());

        return ShouldNotWarnAsync();
    }

    private RedLockFactory CreateRedLockFactory() => RedLockFactory.Create([new RedLockMultiplexer(_connection)]);

    private RedisDistributedSynchronizationProvider CreateRedisProvider() => new(_connection.GetDatabase());

    private async Task ShouldWarnAsync(string expectedStart)
    {
        await using var services = await StartAsync();
        await Eventually.BecomesTrueAsync(() => _log.Lines.Count > 0, "a warning was logged");
        _log.Lines.ShouldHaveSingleItem().ShouldStartWith(expectedStart);
    }

    private async Task ShouldNotWarnAsync()
    {
        await using var services = await StartAsync();
        _log.Lines.ShouldBeEmpty();
    }

    private async Task<ServiceProvider> StartAsync()
    {
        var services = _services.AddSingleton<ILoggerFactory>(_log).BuildServiceProvider();
        foreach (var service in services.GetServices<IHostedService>())
            await service.StartAsync(CancellationToken.None);
        return services;
    }
}
