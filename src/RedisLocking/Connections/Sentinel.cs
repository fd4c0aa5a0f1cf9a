using System.Globalization;
using System.Net;
using RedisLocking.Configuration;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Represents a Sentinel's reply about a service.</summary>
/// <param name="Primary">The server that accepts writes, or soon will.</param>
/// <param name="Epoch">A number that increases with every failover. If two Sentinels disagree, the one with the lower number is outdated.</param>
/// <param name="IsChanging">Whether a failover is imminent or in progress, so that the primary will change soon.</param>
/// <param name="IsPromoting">Whether this Sentinel is currently promoting the server. The other Sentinels don't report it yet.</param>
internal readonly record struct SentinelReply(EndPoint Primary, long Epoch, bool IsChanging, bool IsPromoting)
{
    /// <summary>Determines whether this reply is more recent than the other one.</summary>
    public bool IsNewerThan(SentinelReply other) => Epoch > other.Epoch || (Epoch == other.Epoch && IsPromoting && !other.IsPromoting);
}

/// <summary>Represents a Sentinel with a dedicated connection, which stays open to receive failover events.</summary>
internal sealed class Sentinel(ClientFactory factory, Action onEvent, MonotonicClock clock) : IAsyncDisposable
{
    private readonly EndPoint _endPoint = factory.Options.EndPoints[0];

    // If the Sentinel rejects this login, a new client also tries the login of the servers.
    private readonly bool _hasSentinelLogin = SentinelLogin.IsSet(factory.Options);
    private Task<IConnectionMultiplexer>? _connecting;
    private TimeSpan _connectingSince;
    private Task<SentinelReply>? _query;

    public bool IsConnected => _connecting is { IsCompletedSuccessfully: true, Result.IsConnected: true };

    /// <inheritdoc cref="ClientFactory.FailureReason"/>
    public string? FailureReason => factory.FailureReason;

    /// <summary>Queries the primary of the service. If a query is pending, returns that query instead of sending another.</summary>
    /// <exception cref="RedisServerException">The Sentinel doesn't monitor the service, or rejects the query.</exception>
    /// <exception cref="NoPrimaryException">The Sentinel is unreachable.</exception>
    public Task<SentinelReply> QueryAsync(string service)
    {
        if (_query is null or { IsCompleted: true })
            _query = QueryOnceAsync(service);
        return _query;
    }

    public ValueTask DisposeAsync() => new(ClientShutdown.AbortAsync(_connecting));

    private async Task<SentinelReply> QueryOnceAsync(string service)
    {
        var multiplexer = await ConnectAsync().ConfigureAwait(false);
        if (!multiplexer.IsConnected)
            throw new NoPrimaryException("not connected");

        var server = multiplexer.GetServer(_endPoint);
        var reply = await server.SentinelMasterAsync(service).ConfigureAwait(false);
        var fields = reply.ToDictionary(field => field.Key, field => field.Value, StringComparer.Ordinal);
        var flags = fields["flags"];

        // The flag o_down ("objectively down") means that enough Sentinels consider the primary to be down, so a failover is imminent.
        var isChanging = flags.Contains("failover_in_progress", StringComparison.Ordinal) || flags.Contains("o_down", StringComparison.Ordinal);
        EndPoint? promoted = null;
        if (isChanging)
            promoted = await FindPromotedReplicaAsync(server, service).ConfigureAwait(false);

        var primary = promoted ?? ParseEndPoint(fields["ip"], fields["port"]);

        // The discovery service of Redis Software has the Sentinel API, but no epochs.
        var epoch = long.Parse(fields.GetValueOrDefault("config-epoch", "0"), CultureInfo.InvariantCulture);
        return new SentinelReply(primary, epoch, isChanging, IsPromoting: promoted is not null);
    }

    // The Sentinel that leads a failover reports the previous primary until the new one has responded, up to a second after the promotion.
    // However, it flags the selected replica earlier.
    private static async Task<EndPoint?> FindPromotedReplicaAsync(IServer sentinel, string service)
    {
        var replicas = await sentinel.SentinelReplicasAsync(service).ConfigureAwait(false);
        foreach (var replica in replicas)
        {
            var fields = replica.ToDictionary(field => field.Key, field => field.Value, StringComparer.Ordinal);
            if (fields["flags"].Contains("promoted", StringComparison.Ordinal))
                return ParseEndPoint(fields["ip"], fields["port"]);
        }

        return null;
    }

    private static EndPoint ParseEndPoint(string host, string port)
    {
        var portNumber = int.Parse(port, CultureInfo.InvariantCulture);
        return IPAddress.TryParse(host, out var address) ? new IPEndPoint(address, portNumber) : new DnsEndPoint(host, portNumber);
    }

    private Task<IConnectionMultiplexer> ConnectAsync()
    {
        // A client reconnects automatically, but only with the credentials that it was created with, so replace one that stays disconnected.
        var hasOtherLogin = factory.CanCredentialsChange || _hasSentinelLogin;
        var mightBeRejected = hasOtherLogin
            && _connecting is { IsCompleted: true }
            && !IsConnected
            && clock.Now - _connectingSince >= ServerQuery.ReplyTimeout;
        if (_connecting is null or { IsFaulted: true } or { IsCanceled: true } || mightBeRejected)
        {
            _ = ClientShutdown.AbortAsync(_connecting);
            _connecting = ConnectOnceAsync();
            _connectingSince = clock.Now;
        }

        return _connecting;
    }

    private async Task<IConnectionMultiplexer> ConnectOnceAsync()
    {
        var multiplexer = await factory.ConnectAsync().ConfigureAwait(false);
        multiplexer.ConnectionFailed += (_, _) => onEvent();

        // Events that were published while the connection was down have been missed.
        multiplexer.ConnectionRestored += (_, _) => onEvent();

        // Subscribe to all events, because they're rare and a failover consists of multiple events. The result is ignored, because the Sentinel is
        // also polled.
        _ = multiplexer.TrySubscribeAsync(new RedisChannel("*", RedisChannel.PatternMode.Pattern), (_, _) => onEvent());
        return multiplexer;
    }
}
