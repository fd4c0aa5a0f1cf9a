using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Servers;

/// <summary>Runs a single server, with a separate proxy for each worker.</summary>
internal sealed class SingleServer : CampaignServers
{
    private readonly RedisServer _server;
    private readonly Func<TcpProxy> _startProxy;
    private readonly string _options;
    private readonly IAsyncDisposable _owner;
    private readonly string? _certificateHash;

    private SingleServer(
        RedisServer server,
        IReadOnlyList<CampaignFault> faults,
        IAsyncDisposable? owner = null,
        int? port = null,
        string options = "",
        string? certificateHash = null,
        RequestRewriter? rewriter = null)
    {
        _server = server;
        Faults = faults;
        _owner = owner ?? server;
        _options = options;
        _certificateHash = certificateHash;
        _startProxy = () => TcpProxy.Start(port ?? server.Port, rewriter);
    }

    public override IReadOnlyList<RedisServer> All => [_server];

    public override IReadOnlyList<CampaignFault> Faults { get; }

    /// <summary>Starts a server that loses its data on restart.</summary>
    public static async Task<CampaignServers> StartInMemoryAsync() =>
        new SingleServer(await RedisServer.StartAsync(), [.. FaultSets.SingleServerFaults, RestartedServer.WithoutData]);

    /// <summary>Starts a non-persistent server whose proxies rewrite scripts.</summary>
    public static async Task<CampaignServers> StartInMemoryAsync(RequestRewriter rewriter) =>
        new SingleServer(await RedisServer.StartAsync(), FaultSets.SingleServerFaults, rewriter: rewriter);

    /// <summary>Starts a server that persists each write before it replies.</summary>
    public static async Task<CampaignServers> StartWithAofAsync() =>
        new SingleServer(
            await RedisServer.StartAsync(new RedisServerOptions { AppendOnly = true, ExtraArguments = ["--appendfsync", "always"] }),
            [.. FaultSets.SingleServerFaults, RestartedServer.WithData]);

    public static async Task<CampaignServers> StartWithPasswordAsync()
    {
        const string Password = "correct-horse";
        return new SingleServer(
            await RedisServer.StartAsync(new RedisServerOptions { Password = Password }),
            [.. FaultSets.SingleServerFaults, RestartedServer.WithoutData], options: $",password={Password}");
    }

    public static async Task<CampaignServers> StartWithTlsAsync()
    {
        var tls = await RedisTls.StartAsync();
        return new SingleServer(
            tls.Server,
            [.. FaultSets.SingleServerFaults, RestartedServer.WithoutData],
            owner: tls,
            port: tls.Port,
            options: ",ssl=true,sslHost=localhost",
            certificateHash: tls.Certificate.GetCertHashString());
    }

    /// <summary>Starts a server that denies access to all channels, so that handoff messages are never delivered.</summary>
    public static async Task<CampaignServers> StartWithoutChannelsAsync()
    {
        var server = await RedisServer.StartAsync();
        await server.CliAsync("ACL", "SETUSER", "default", "resetchannels");
        return new SingleServer(server, [.. FaultSets.ProcessFaults, .. FaultSets.ConnectionFaults]);
    }

    public override WorkerAccess Connect()
    {
        var network = _startProxy();
        return new WorkerAccess(network.Endpoint + _options, _certificateHash, network);
    }

    public override Task<IReadOnlyList<RedisServer>> GetPrimariesAsync() => Task.FromResult(All);

    public override Task<RedisServer> GetPrimaryAsync(string key) => Task.FromResult(_server);

    public override ValueTask DisposeAsync() => _owner.DisposeAsync();
}
