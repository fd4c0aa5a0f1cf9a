using System.Collections.Concurrent;
using System.Globalization;

namespace RedisLocking.TestSupport;

/// <summary>Runs real servers behind loopback proxies that apply the rules of a <see cref="VendorProfile"/>.</summary>
public sealed class VendorRedis : IAsyncDisposable
{
    private static readonly RedisServerOptions QuickSync = new() { ExtraArguments = ["--repl-diskless-sync-delay", "0"] };

    private readonly List<RedisServer> _primaries = [];
    private readonly List<RedisServer> _replicas = [];
    private readonly List<TcpProxy> _proxies = [];
    private RedisCluster? _cluster;

    private VendorRedis(VendorProfile profile) => Profile = profile;

    public VendorProfile Profile { get; }

    /// <summary>Gets the endpoint that the service exposes to clients.</summary>
    public string ConnectionString => $"127.0.0.1:{Port.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>Gets the port of the service endpoint.</summary>
    public int Port => _proxies.Count > 0 ? _proxies[0].Port : _primaries[0].Port;

    /// <summary>Gets the current primaries. Rules don't apply to direct connections.</summary>
    public IReadOnlyList<RedisServer> Primaries => _primaries;

    /// <summary>Gets the current replicas, in the order of their primaries.</summary>
    public IReadOnlyList<RedisServer> Replicas => _replicas;

    public IReadOnlyList<RedisServer> Servers => [.. _primaries, .. _replicas];

    /// <summary>Gets the proxies: one for a single endpoint, or one per cluster node. Without rules, only a server with a replica has a proxy.</summary>
    public IReadOnlyList<TcpProxy> Proxies => _proxies;

    /// <summary>Starts one server with only these rules.</summary>
    public static Task<VendorRedis> StartAsync(params VendorRule[] rules) => StartAsync(VendorProfile.Standalone with { Rules = rules });

    /// <summary>Starts the servers for a profile, optionally with a replica for each primary.</summary>
    public static async Task<VendorRedis> StartAsync(VendorProfile profile, bool withReplicas = false)
    {
        var vendor = new VendorRedis(profile);
        try
        {
            if (profile.Topology == VendorTopology.OneServer)
                await vendor.StartServerAsync(withReplicas);
            else
                await vendor.StartClusterAsync(withReplicas);

            vendor.StartProxies();
            return vendor;
        }
        catch
        {
            await vendor.DisposeAsync();
            throw;
        }
    }

    /// <summary>Opens a connection to the service endpoint.</summary>
    public Task<RespConnection> ConnectAsync() => RespConnection.OpenAsync(Port, password: null, TimeSpan.FromSeconds(30));

    /// <summary>Kills the primaries, and starts them again without their data.</summary>
    public async Task RestartAsync()
    {
        foreach (var primary in _primaries)
        {
            // Use a new file name. A server that was a replica would otherwise load the snapshot from its synchronization.
            await primary.RestartAsync("--dbfilename", $"{Guid.NewGuid():N}.rdb");
        }

        if (_cluster is not null)
            await _cluster.WaitUntilHealthyAsync();
        await WaitForReplicasAsync();
    }

    /// <summary>
    /// Swaps each primary with its replica without losing writes. With a single endpoint, new connections then reach the new primary. As after a DNS
    /// change, open connections remain on the previous primary until the test drops them.
    /// </summary>
    public async Task FailOverAsync()
    {
        if (_replicas.Count == 0)
            throw new InvalidOperationException("A failover needs servers that were started with replicas.");

        for (var index = 0; index < _primaries.Count; index++)
        {
            if (_cluster is not null)
                await _cluster.SwitchOverAsync(_primaries[index]);
            else
                await SwitchOverAsync(_primaries[index], _replicas[index]);

            (_primaries[index], _replicas[index]) = (_replicas[index], _primaries[index]);
        }

        await WaitForReplicasAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var proxy in _proxies)
            await proxy.DisposeAsync();
        foreach (var server in Servers)
            await server.DisposeAsync();
    }

    private async Task StartServerAsync(bool withReplica)
    {
        _primaries.Add(await RedisServer.StartAsync(withReplica ? QuickSync : null));
        if (!withReplica)
            return;

        _replicas.Add(await RedisServer.StartAsync(QuickSync));
        await FollowAsync(_replicas[0], _primaries[0]);
        await WaitForReplicasAsync();
    }

    private async Task StartClusterAsync(bool withReplicas)
    {
        // Use a long node timeout. These tests don't wait for failure detection, and a busy machine must not be mistaken for a failure.
        var primaries = Profile.Topology == VendorTopology.ClusterOfOne ? 1 : 3;
        _cluster = await RedisCluster.StartAsync(primaries, withReplicas, nodeTimeout: TimeSpan.FromSeconds(15));
        _primaries.AddRange(_cluster.Nodes.Take(primaries));
        _replicas.AddRange(_cluster.Nodes.Skip(primaries));
    }

    private void StartProxies()
    {
        if (Profile.Rules.Count == 0)
        {
            if (_cluster is null && _replicas.Count > 0)
                _proxies.Add(TcpProxy.Start(_primaries[0].Port));
            return;
        }

        var scripts = new RewrittenScripts(script => ScriptWrapper.Wrap(script, Profile.Rules));
        var proxyPorts = new ConcurrentDictionary<string, string>();
        foreach (var server in _cluster is null ? _primaries : Servers)
        {
            _proxies.Add(TcpProxy.Start(server.Port, () => new VendorConnection(Profile.Rules, scripts, proxyPorts)));
            if (_cluster is not null)
                proxyPorts[server.Port.ToString(CultureInfo.InvariantCulture)] = _proxies[^1].Port.ToString(CultureInfo.InvariantCulture);
        }
    }

    private async Task SwitchOverAsync(RedisServer primary, RedisServer replica)
    {
        // WAIT covers only writes up to the last replicated command of its connection, so send a replicated command first.
        await using var connection = await primary.ConnectAsync();
        await connection.SendAsync("PUBLISH", "failover", "now");
        await connection.SendAsync("WAIT", "1", "20000");
        await replica.CliAsync("REPLICAOF", "NO", "ONE");
        _proxies[0].ServerPort = replica.Port;
        await FollowAsync(primary, replica);
    }

    private static Task<RedisReply> FollowAsync(RedisServer replica, RedisServer primary) =>
        replica.CliAsync("REPLICAOF", "127.0.0.1", primary.Port.ToString(CultureInfo.InvariantCulture));

    // A replica reports that it's connected shortly before its primary reports it as online.
    private async Task WaitForReplicasAsync()
    {
        foreach (var (primary, replica) in _primaries.Zip(_replicas))
        {
            await Eventually.BecomesTrueAsync(
                async () => await replica.HasRoleAsync("slave")
                    && (await primary.CliAsync("INFO", "replication")).Text!.Contains("state=online", StringComparison.Ordinal),
                "a replica follows its primary");
        }
    }
}
