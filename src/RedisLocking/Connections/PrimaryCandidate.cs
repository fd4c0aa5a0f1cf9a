using System.Net;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Represents a server that the Sentinels reported as the primary, with a dedicated connection.</summary>
internal sealed class PrimaryCandidate(ClientFactory factory, MonotonicClock clock) : IAsyncDisposable
{
    /// <summary>The minimum time between two candidates for a server that rejects the login.</summary>
    public static readonly TimeSpan LoginRetryInterval = TimeSpan.FromSeconds(1);

    // When a Sentinel promotes a server, it closes that server's client connections. If that interrupts the handshake, each further attempt of the same
    // client can take the whole connectTimeout, during which calls would still go to the previous primary.
    private readonly Task<IConnectionMultiplexer> _connecting = factory.ConnectAsync(attempts: 1);
    private readonly TimeSpan _createdAt = clock.Now;
    private Task<bool>? _query;
    private bool _wasReplica;

    public ClientFactory Factory => factory;

    public EndPoint EndPoint => factory.Options.EndPoints[0];

    /// <summary>Gets the client. Read this property only after the server has responded once.</summary>
    public IConnectionMultiplexer Multiplexer => _connecting.Result;

    /// <summary>Gets a value indicating whether a new candidate should connect, because this client would wait before it reconnects.</summary>
    public bool ShouldBeReplaced
    {
        get
        {
            var isDisconnected = _connecting.IsCompleted && _connecting is not { IsCompletedSuccessfully: true, Result.IsConnected: true };
            var hasLoginJustFailed = factory.FailureReason is not null && clock.Now - _createdAt < LoginRetryInterval;
            return isDisconnected && !hasLoginJustFailed;
        }
    }

    /// <summary>Gets an error message if Redis denied permission to query the server's role; otherwise, null. Other failures aren't recorded.</summary>
    public string? RejectionReason { get; private set; }

    /// <summary>
    /// Queries whether the server is a primary. Returns false while it isn't connected, and after the timeout. The next call then uses the same query,
    /// because a distant server never replies within a short timeout. Calls must not overlap.
    /// </summary>
    public async Task<bool> IsPrimaryAsync(TimeSpan timeout)
    {
        _query ??= QueryRoleAsync();
        try
        {
            var isPrimary = await _query.WaitAsync(timeout, clock.Provider).ConfigureAwait(false);
            _query = null;
            return isPrimary;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    public ValueTask DisposeAsync() => new(ClientShutdown.AbortAsync(_connecting));

    private async Task<bool> QueryRoleAsync()
    {
        try
        {
            var multiplexer = await _connecting.ConfigureAwait(false);
            if (!multiplexer.IsConnected)
                return false;

            var info = (string?)await multiplexer.GetDatabase().ExecuteAsync("INFO", "replication").ConfigureAwait(false);
            RejectionReason = null;
            var isPrimary = info is not null && info.Contains("role:master", StringComparison.Ordinal);
            if (!isPrimary)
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
                RejectionReason = $"{FailurePhrases.MissingPermission}, +info{FailurePhrases.ReplySeparator} '{error.Message}'";
            return false;
        }
    }
}
