using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Quorum;

/// <summary>Represents five independent Redis servers and the quorum providers that use them.</summary>
internal sealed class FiveServers : IAsyncDisposable
{
    private readonly List<RedisQuorumLockProvider> _providers = [];

    private FiveServers(RedisServer[] servers) => Servers = servers;

    public RedisServer[] Servers { get; }

    /// <summary>Starts the servers.</summary>
    /// <param name="initialized">Whether to call <c>InitializeAsync</c>, so that the new servers grant locks without a hold-off.</param>
    public static async Task<FiveServers> StartAsync(bool initialized = true)
    {
        var servers = new FiveServers(await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => RedisServer.StartAsync())));
        if (initialized)
            await servers.Open().InitializeAsync();
        return servers;
    }

    /// <summary>Opens a new provider, which simulates another process.</summary>
    public RedisQuorumLockProvider Open(Action<RedisLockOptions>? configure = null)
    {
        var options = new RedisLockOptions { Quorum = [.. Servers.Select(server => server.ConnectionString)], OperationDeadline = TimeSpan.FromSeconds(10) };
        configure?.Invoke(options);
        var opened = new RedisQuorumLockProvider(options);
        _providers.Add(opened);
        return opened;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var provider in _providers)
            provider.Dispose();
        foreach (var server in Servers)
            await server.DisposeAsync();
    }
}
