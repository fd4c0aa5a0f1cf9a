using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Simulates a Valkey 9 Cluster, which has multiple databases, and <c>server_mode</c> instead of <c>redis_mode</c> in <c>INFO</c>.</summary>
[Tier.System]
public sealed class ValkeyClusterTests : IAsyncLifetime
{
    // The proxy renames the redis_mode field, and shortens the next name so that the reply keeps its length. It also reports more than one database.
    private readonly TcpProxy _proxy = ReplyEdits.StartProxy(
        serverPort: 0, ("redis_mode:cluster\r\nos:", "server_mode:cluster\r\no:"), ("databases\r\n$1\r\n1", "databases\r\n$1\r\n9"));

    private RedisServer _node = null!;

    private string ConnectionString => _proxy.Endpoint;

    public async ValueTask InitializeAsync()
    {
        _node = await RedisServer.StartAsync(new RedisServerOptions
        {
            ExtraArguments = ["--cluster-enabled", "yes", "--cluster-announce-ip", "127.0.0.1", "--cluster-announce-port", $"{_proxy.Port}"],
        });
        _proxy.ServerPort = _node.Port;
        await _node.CliAsync(["CLUSTER", "ADDSLOTS", .. Enumerable.Range(0, RedisCluster.Slots).Select(slot => $"{slot}")]);
    }

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task Library_clients_recognize_the_Cluster_before_the_first_call()
    {
        await using var connection = Clients.Connect(ConnectionString);

        RecognizesCluster(await connection.OpenAsync()).ShouldBeTrue();

        await Eventually.BecomesTrueAsync(() => RecognizesCluster(connection.Spare!.ConnectedClient), "the spare client recognizes the Cluster");
    }

    [Fact]
    public async Task Library_clients_recognize_a_Cluster_that_was_down_at_startup()
    {
        await _node.KillAsync();
        await using var connection = Clients.Connect(ConnectionString);
        (await connection.OpenAsync()).IsConnected.ShouldBeFalse();

        await _node.RestartAsync();

        await Eventually.BecomesTrueAsync(
            () => RecognizesCluster(connection.Current) && RecognizesCluster(connection.Spare!.ConnectedClient),
            "both clients recognize the Cluster");
    }

    [Fact]
    public async Task Application_client_recognizes_the_Cluster()
    {
        await using var application = await ConnectionMultiplexer.ConnectAsync(ConnectionString);

        RecognizesCluster(application).ShouldBeTrue();
    }

    private static bool RecognizesCluster(IConnectionMultiplexer? client) => client?.GetServers()[0] is { IsConnected: true, ServerType: ServerType.Cluster };
}
