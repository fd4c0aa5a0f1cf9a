using System.Net;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>A server that Sentinels named, with its own connection.</summary>
internal sealed class Peer(ClientFactory factory) : IAsyncDisposable
{
    private readonly Task<IConnectionMultiplexer> _connecting = factory.ConnectAsync();
    private Task<bool> _asking = Task.FromResult(false);
    private bool _wasReplica;

    public ClientFactory Factory => factory;

    public EndPoint EndPoint => factory.Options.EndPoints[0];

    /// <summary>The client. Available only after the server has answered once.</summary>
    public IConnectionMultiplexer Multiplexer => _connecting.Result;

    /// <summary>Whether the first attempt to connect has ended, and there is no connection now. A Sentinel that promotes a server closes the connections of its clients.</summary>
    public bool IsCutOff => _connecting is { IsCompleted: true } connected && (!connected.IsCompletedSuccessfully || !connected.Result.IsConnected);

    /// <summary>Why the server has refused to tell its role. Null if it has not refused.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Asks whether the server is a primary. Returns false while it is not connected. Concurrent callers share one call.</summary>
    public Task<bool> IsPrimaryAsync()
    {
        if (_asking.IsCompleted)
            _asking = AskAsync();
        return _asking;
    }

    public ValueTask DisposeAsync() => new(ClientClosing.AbortAsync(_connecting));

    private async Task<bool> AskAsync()
    {
        try
        {
            var multiplexer = await _connecting.ConfigureAwait(false);
            if (!multiplexer.IsConnected)
                return false;

            var said = (string?)await multiplexer.GetDatabase().ExecuteAsync("INFO", "replication").ConfigureAwait(false);
            Refusal = null;
            if (said?.Contains("role:master", StringComparison.Ordinal) != true)
            {
                _wasReplica = true;
                return false;
            }

            // The client would treat the server as a replica until it reads the configuration again.
            if (_wasReplica)
                await multiplexer.ConfigureAsync().ConfigureAwait(false);
            _wasReplica = false;
            return true;
        }
        catch (Exception error)
        {
            if (error is RedisServerException && error.Message.StartsWith("NOPERM", StringComparison.Ordinal))
                Refusal = $"the Redis user lacks a permission, +info; Redis answered '{error.Message}'";
            return false;
        }
    }
}
