using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Runs five independent Redis servers and a quorum lock provider that uses them.</summary>
internal sealed class FiveServers : IAsyncDisposable
{
    private readonly RedisServer[] _servers;

    private FiveServers(RedisServer[] servers)
    {
        _servers = servers;
        Locks = CreateProvider(Endpoints);
    }

    public RedisQuorumLockProvider Locks { get; }

    public IReadOnlyList<string> Endpoints => [.. _servers.Select(server => server.Endpoint)];

    public static async Task<FiveServers> StartAsync()
    {
        var started = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => RedisServer.StartAsync()));
        var servers = new FiveServers(started);
        await servers.Locks.InitializeAsync();
        return servers;
    }

    /// <summary>Creates a separate quorum provider for the servers.</summary>
    public static RedisQuorumLockProvider CreateProvider(IReadOnlyList<string> endpoints) =>
        new(new RedisLockOptions { Quorum = [.. endpoints], OperationDeadline = TimeSpan.FromSeconds(10) });

    public async Task KillTwoAsync()
    {
        await _servers[1].KillAsync();
        await _servers[3].KillAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Locks.DisposeAsync();
        foreach (var server in _servers)
            await server.DisposeAsync();
    }
}
