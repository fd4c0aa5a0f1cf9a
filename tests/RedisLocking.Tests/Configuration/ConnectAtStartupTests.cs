using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using NSubstitute;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Configuration;

[Tier.Redis]
public sealed class ConnectAtStartupTests(RedisServerFixture redis) : IAsyncDisposable
{
    private readonly TcpProxy _network = TcpProxy.Start(redis.Server.Port);

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task Provider_connects_at_startup_without_a_call()
    {
        using var host = await StartAsync(services => services.AddRedisLocks());

        await ShouldConnectAsync(host.Services.GetRequiredService<ILockProvider>(), connections: 1);
    }

    [Fact]
    public async Task Each_keyed_provider_connects_at_startup()
    {
        using var host = await StartAsync(services => services.AddKeyedRedisLocking("a", _network.Endpoint).AddKeyedRedisLocking("b", _network.Endpoint));

        await ShouldConnectAsync(host.Services.GetRequiredKeyedService<ILockProvider>("a"), connections: 1);
        await ShouldConnectAsync(host.Services.GetRequiredKeyedService<ILockProvider>("b"), connections: 1);
    }

    [Fact]
    public async Task ReplicaAcks_client_connects_at_startup()
    {
        using var host = await StartAsync(services => services.AddRedisLocks(configure: options => options.ReplicaAcks = 1));

        await ShouldConnectAsync(host.Services.GetRequiredService<ILockProvider>(), connections: 2);
    }

    [Fact]
    [Tier.System]
    public async Task Quorum_connects_to_each_server_at_startup()
    {
        await using var second = TcpProxy.Start(redis.Server.Port);
        await using var third = TcpProxy.Start(redis.Server.Port);

        using var host = await StartAsync(
            services => services.AddRedisLocks(configure: options => options.Quorum = [_network.Endpoint, second.Endpoint, third.Endpoint]));

        await ShouldConnectAsync(host.Services.GetRequiredService<ILockProvider>(), connections: 3);
    }

    [Fact]
    public async Task Wrapped_provider_connects_at_startup()
    {
        ILockProvider inner = null!;

        using var host = await StartAsync(services =>
        {
            services.AddRedisLocks();
            var create = services.Last(service => service.ServiceType == typeof(ILockProvider)).ImplementationFactory!;
            services.AddSingleton(provider =>
            {
                inner = (ILockProvider)create(provider);
                return Substitute.For<ILockProvider>();
            });
        });

        host.Services.GetRequiredService<ILockProvider>().ShouldNotBeSameAs(inner);
        await using var owned = (IAsyncDisposable)inner;
        await ShouldConnectAsync(inner, connections: 1);
    }

    [Fact]
    public async Task Replaced_provider_is_not_created_at_startup()
    {
        var isFactoryCalled = false;

        using var host = await StartAsync(services => services
            .AddRedisLocks()
            .AddSingleton(Substitute.For<ILockProvider>())
            .AddKeyedRedisLocking("a", _ => Connect())
            .AddKeyedSingleton("a", Substitute.For<ILockProvider>()));

        _network.Accepted.ShouldBe(0);
        isFactoryCalled.ShouldBeFalse();

        IConnectionMultiplexer Connect()
        {
            isFactoryCalled = true;
            return Substitute.For<IConnectionMultiplexer>();
        }
    }

    [Fact]
    public async Task A_provider_that_cannot_be_created_fails_only_when_it_is_used()
    {
        using var host = await StartAsync(services => services
            .AddSingleton<IConnectionMultiplexer>(_ => throw new TimeoutException())
            .AddRedisLocks(connectionName: null)
            .AddKeyedRedisLocking("a", _ => throw new InvalidDataException()));

        Should.Throw<TimeoutException>(() => host.Services.GetRequiredService<ILockProvider>());
        Should.Throw<InvalidDataException>(() => host.Services.GetRequiredKeyedService<ILockProvider>("a"));
    }

    [Fact]
    [Tier.System]
    public async Task Blocking_connection_factory_does_not_prevent_startup()
    {
        var connectionSource = new TaskCompletionSource<IConnectionMultiplexer>();

        using var host = await StartAsync(services => services
            .AddSingleton(_ => connectionSource.Task.GetAwaiter().GetResult())
            .AddRedisLocks(connectionName: null));

        // The host has started although the factory can't return. Unblock the factory.
        connectionSource.SetCanceled();
    }

    [Fact]
    [Tier.System]
    public async Task Unresponsive_Redis_does_not_prevent_startup_if_the_injected_clock_is_frozen()
    {
        _network.HoldReplies();

        using var host = await StartAsync(services => services
            .AddSingleton<TimeProvider>(new ManualTime())
            .AddRedisLocks(configure: options => options.ConnectionString = $"{_network.Endpoint},connectTimeout=600000"));

        _network.PassReplies();
        await ShouldConnectAsync(host.Services.GetRequiredService<ILockProvider>(), connections: 1);
    }

    [Fact]
    [Tier.System]
    public async Task Wait_fails_while_Redis_was_never_reachable_and_the_provider_connects_later()
    {
        await _network.RefuseConnectionsAsync();
        using var host = await StartAsync(services => services.AddRedisLocks(configure: options => options.MaxOutage = TimeSpan.FromHours(1)));
        var locks = host.Services.GetRequiredService<ILockProvider>();

        await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("order:42").AcquireAsync(Timeout.InfiniteTimeSpan).WithTestTimeout());

        _network.AcceptConnections();
        await Eventually.BecomesTrueAsync(() => ((IHasConnections)locks).Runners.Single().Connection.WasConnected, "the client has connected");
    }

    // On a busy machine, startup might have completed before the connections were open.
    private static Task ShouldConnectAsync(ILockProvider locks, int connections) => Eventually.BecomesTrueAsync(
        () => ((IHasConnections)locks).Runners.Count(runner => runner.Connection is { WasConnected: true, Cluster.IsKnown: true }) == connections,
        $"{connections} connections are open");

    private async Task<IHost> StartAsync(Action<IServiceCollection> configureServices)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration["ConnectionStrings:Redis"] = _network.Endpoint;
        configureServices(builder.Services);
        var host = builder.Build();
        await host.StartAsync().WithTestTimeout();
        return host;
    }
}
