using RedisLocking.Connections;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Simulates a Valkey 9 Cluster, which has multiple databases and no <c>redis_mode</c> in <c>INFO</c>. Client 2.x doesn't recognize it.</summary>
[Tier.System]
public sealed class UnrecognizedClusterTests : IAsyncLifetime
{
    // The proxy renames the redis_mode field, and makes the server report more than one database.
    private readonly TcpProxy _proxy = ReplyEdits.StartProxy(serverPort: 0, ("redis_mode:", "other_mode:"), ("databases\r\n$1\r\n1", "databases\r\n$1\r\n9"));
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
    public async Task Diagnosis_recommends_RESP3_if_a_version_2_application_client_misses_the_Cluster()
    {
        await using var application = await ConnectionMultiplexer.ConnectAsync(ConnectionString);

        var missesCluster = typeof(ConnectionMultiplexer).Assembly.GetName().Version!.Major < 3;
        RecognizesCluster(application).ShouldBe(!missesCluster);
        var diagnosis = ClientTopology.Diagnose(application, isLibraryManaged: false) ?? "";
        diagnosis.Contains("protocol=resp3", StringComparison.Ordinal).ShouldBe(missesCluster);
    }

    private static bool RecognizesCluster(IConnectionMultiplexer? client) => client?.GetServers()[0] is { IsConnected: true, ServerType: ServerType.Cluster };
}
