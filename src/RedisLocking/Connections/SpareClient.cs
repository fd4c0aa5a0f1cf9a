using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// A second client beside our own. It sends renewals if the first client cannot, because all threads of the thread pool are blocked. It uses
/// <see cref="ClientThreads"/>. The first client does not, because calls are faster on the thread pool.
/// </summary>
internal sealed class SpareClient(ConfigurationOptions options) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private Task<IConnectionMultiplexer>? _connecting;
    private bool _isClosed;

    /// <summary>The client. Null while it is not connected.</summary>
    public IConnectionMultiplexer? Connected =>
        Volatile.Read(ref _connecting) is { IsCompletedSuccessfully: true, Result: { IsConnected: true } client } ? client : null;

    /// <summary>Connects to the servers of <paramref name="first"/>. If that replaces a stuck client, the spare one is probably stuck too.</summary>
    public void Follow(IConnectionMultiplexer first)
    {
        var endPoints = first.GetEndPoints(configuredOnly: true);
        lock (_gate)
        {
            if (_isClosed)
                return;
            _ = ClientClosing.AbortAsync(_connecting);
            _connecting = ConnectAsync(ConnectionText.WithThreads(options, endPoints));
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
            _isClosed = true;
        await ClientClosing.AbortAsync(_connecting).ConfigureAwait(false);
    }

    private static async Task<IConnectionMultiplexer> ConnectAsync(ConfigurationOptions options)
    {
        // Connecting resolves names and may block for a while.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return await ConnectionMultiplexer.ConnectAsync(options).ConfigureAwait(false);
    }
}
