using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Configuration;

[Tier.Redis]
public sealed class DependencyInjectionTests(RedisServerFixture redis)
{
    private readonly string _prefix = Providers.NewPrefix();

    [Fact]
    public async Task Provider_can_be_registered_with_a_connection_string() =>
        await AssertProviderWorksAsync(services => services.AddRedisLocks(configure: options =>
        {
            options.ConnectionString = redis.Server.ConnectionString;
            options.KeyPrefix = _prefix;
        }));

    [Fact]
    public async Task Provider_can_be_registered_with_a_configuration_section()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["RedisLocking:ConnectionString"] = redis.Server.ConnectionString,
            ["RedisLocking:KeyPrefix"] = _prefix,
            ["RedisLocking:Ttl"] = "00:10:00",
        }).Build();

        await AssertProviderWorksAsync(
            services => services.AddSingleton<IConfiguration>(configuration).AddRedisLocks(), minTtlMilliseconds: 500_000, maxTtlMilliseconds: 600_000);
    }

    [Fact]
    public async Task ReleaseInBackground_comes_from_a_configuration_section()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(
        [
            new("ConnectionString", redis.Server.ConnectionString),
            new("KeyPrefix", _prefix),
            new("OperationDeadline", "00:00:20"),
            new("ReleaseInBackground", "true"),
        ]).Build();
        await using var services = new ServiceCollection().AddKeyedRedisLocking("a", configuration).BuildServiceProvider();

        await using var lease = await services.GetRequiredKeyedService<ILockProvider>("a").Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        lease.ShouldBeAssignableTo<IBackgroundReleasable>()!.ReleasesInBackground.ShouldBeTrue();
    }

    [Fact]
    public async Task Provider_uses_the_registered_multiplexer_and_does_not_close_it()
    {
        using var multiplexer = await ConnectionMultiplexer.ConnectAsync(redis.Server.ConnectionString);
        await AssertProviderWorksAsync(
            services => services.AddSingleton<IConnectionMultiplexer>(multiplexer).AddRedisLocks(connectionName: null, options => options.KeyPrefix = _prefix));

        multiplexer.IsConnected.ShouldBeTrue("the provider must not close an application-managed connection");
    }

    [Fact]
    public async Task Provider_uses_the_Redis_connection_string_in_the_configuration()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("ConnectionStrings:Redis", redis.Server.ConnectionString)]).Build();

        await AssertProviderWorksAsync(
            services => services.AddSingleton<IConfiguration>(configuration).AddRedisLocks(configure: options => options.KeyPrefix = _prefix));
    }

    [Fact]
    public async Task Keyed_provider_can_be_registered_with_a_connection_factory()
    {
        using var multiplexer = await ConnectionMultiplexer.ConnectAsync(redis.Server.ConnectionString);
        await AssertProviderWorksAsync(services => services.AddKeyedRedisLocking("a", _ => multiplexer, options => options.KeyPrefix = _prefix), key: "a");
    }

    [Fact]
    public async Task Keyed_providers_have_separate_options()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeyedRedisLocking("a", redis.Server.ConnectionString, options => options.KeyPrefix = _prefix + "a");
        builder.Services.AddKeyedRedisLocking("b", redis.Server.ConnectionString, options => options.KeyPrefix = _prefix + "b");
        builder.Services.ConfigureAll<RedisLockOptions>(options => options.OperationDeadline = TestTimeouts.ServerCall);
        using var host = builder.Build();
        await host.StartAsync();
        var a = host.Services.GetRequiredKeyedService<ILockProvider>("a");
        var b = host.Services.GetRequiredKeyedService<ILockProvider>("b");

        await using var held = await a.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        await using var other = await b.Mutex("order:42").TryAcquireAsync();

        other.ShouldNotBeNull();
        (await a.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Startup_fails_with_the_name_of_an_invalid_option()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Configuration["ConnectionStrings:Redis"] = redis.Server.ConnectionString;
        builder.AddRedisLocks(configure: options => options.Ttl = TimeSpan.FromMilliseconds(1));
        using var host = builder.Build();

        var failure = await Should.ThrowAsync<OptionsValidationException>(() => host.StartAsync());

        failure.Message.ShouldContain("RedisLockOptions.Ttl");
    }

    [Theory]
    [InlineData("Redis")]
    [InlineData(null)]
    public void Resolving_the_provider_throws_if_no_connection_is_configured(string? connectionName)
    {
        using var services = new ServiceCollection().AddRedisLocks(connectionName).BuildServiceProvider();

        Should.Throw<InvalidOperationException>(() => services.GetRequiredService<ILockProvider>()).Message.ShouldContain("ConnectionString");
    }

    [Fact]
    public async Task Unavailable_Redis_does_not_prevent_startup()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Configuration["ConnectionStrings:Redis"] = "127.0.0.1:1";
        builder.AddRedisLocks(configure: options => options.OperationDeadline = TimeSpan.FromMilliseconds(300));
        using var host = builder.Build();

        await host.StartAsync().WithTestTimeout();

        var locks = host.Services.GetRequiredService<ILockProvider>();
        await Should.ThrowAsync<LockUnavailableException>(async () => await locks.Mutex("order:42").TryAcquireAsync());
    }

    private async Task AssertProviderWorksAsync(
        Action<IServiceCollection> configureServices, string? key = null, int minTtlMilliseconds = 1, int maxTtlMilliseconds = 30_000)
    {
        var builder = Host.CreateApplicationBuilder();
        configureServices(builder.Services);
        builder.Services.ConfigureAll<RedisLockOptions>(options => options.OperationDeadline = TestTimeouts.ServerCall);
        using (var host = builder.Build())
        {
            await host.StartAsync();
            var lease = await host.Services.GetRequiredKeyedService<ILockProvider>(key).Mutex("order:42").AcquireAsync(TestTimeouts.ServerCall);
            (await redis.Server.CliAsync("PTTL", $"{_prefix}:{{order:42}}")).Number.ShouldBeInRange(minTtlMilliseconds, maxTtlMilliseconds);
            await lease.DisposeAsync();
            await host.StopAsync();
        }

        (await redis.Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token"]);
    }
}
