using RedisLocking.TestSupport;
using UserRegistration;

namespace RedisLocking.Samples.Tests;

/// <summary>Runs two API instances behind proxies that drop connections at random. The instances are killed and restarted in turn.</summary>
internal sealed class UnreliableSite(IReadOnlyDictionary<string, string> settings) : IAsyncDisposable
{
    private readonly (ApiProcess Server, TcpProxy Connections)[] _servers = new (ApiProcess, TcpProxy)[2];
    private int _turn;

    /// <summary>Gets the number of instances that were killed.</summary>
    public int KillCount { get; private set; }

    public async Task StartAsync()
    {
        for (var index = 0; index < _servers.Length; index++)
            _servers[index] = await StartServerAsync();
    }

    /// <summary>Returns the address of the next instance in round-robin order.</summary>
    public Uri GetNextAddress()
    {
        var turn = (uint)Interlocked.Increment(ref _turn);
        return new Uri($"http://{_servers[turn % _servers.Length].Connections.Endpoint}");
    }

    /// <summary>Drops connections until the token is canceled.</summary>
    public async Task DropConnectionsAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(20, 300)), CancellationToken.None);
            _servers[Random.Shared.Next(_servers.Length)].Connections.DropConnections();
        }
    }

    /// <summary>Kills and restarts an instance at each interval until the token is canceled.</summary>
    public async Task KillPeriodicallyAsync(TimeSpan interval, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(interval);
        while (!cancellationToken.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            var index = KillCount % _servers.Length;
            KillCount++;
            var old = _servers[index];
            await old.Server.KillAsync();
            _servers[index] = await StartServerAsync();
            await old.Connections.DisposeAsync();
            await old.Server.DisposeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (server, connections) in _servers.Where(server => server.Server is not null))
        {
            await connections.DisposeAsync();
            await server.DisposeAsync();
        }
    }

    private async Task<(ApiProcess Server, TcpProxy Connections)> StartServerAsync()
    {
        var server = await ApiProcess.StartAsync<RegisterUser>(settings);
        return (server, TcpProxy.Start(server.Http.BaseAddress!.Port));
    }
}
