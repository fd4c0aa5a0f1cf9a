using Microsoft.Extensions.Logging;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Replaces a library-managed client if a new client works better. A client doesn't recover automatically in these cases:
/// <list type="bullet">
/// <item>After a failover behind one DNS name, it stays connected to the previous primary. Only a new connection resolves the name again.</item>
/// <item>It treats a promoted Cluster node as a replica for up to a minute.</item>
/// <item>It reconnects with expired credentials.</item>
/// <item>Its server disappears without closing the connection. The client then waits for as long as TCP retransmits.</item>
/// </list>
/// </summary>
/// <remarks>
/// Monitoring has three phases.
/// <list type="bullet">
/// <item><b>Idle</b>: nothing is checked until <see cref="RequestCheck"/> is called, for example because a connection failed or a call got no reply.</item>
/// <item><b>Waiting</b>: the client gets one second to recover, unless it clearly can't. Then each of its connections is probed. If the client is
/// healthy, the monitor is idle again. Otherwise, the client is compared with new clients, which are called candidates.</item>
/// <item><b>Comparing</b>: in each round, the client is probed again, and a new candidate connects unless too many are pending. A candidate that reaches a
/// primary and works better replaces the client for new calls and subscriptions. The previous client is closed after <see cref="DrainTimeout"/>, so that
/// its calls can complete. A call that fails at that point might have run. If a candidate reaches a primary but is no better, the unresponsive servers are
/// down, and the monitor is idle again unless calls are still failing. Otherwise, another round follows with a new candidate, because the DNS record,
/// the password or the primary of a shard might have changed.</item>
/// </list>
/// With Sentinels, <see cref="PrimaryFollower"/> has this responsibility instead. An application-managed client is never replaced.
/// </remarks>
internal sealed class ClientMonitor : IAsyncDisposable
{
    // The maximum number of candidates that can be connecting concurrently. If a candidate's packets are dropped, it fails only after its
    // connectTimeout. The next candidate must start sooner, because the DNS record might have changed, or a replica might have been promoted.
    private const int MaxCandidates = 8;

    private static readonly TimeSpan RoundDuration = ServerQuery.ReplyTimeout;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly List<Task<IConnectionMultiplexer>> _candidates = [];
    private readonly BackgroundCheck _check;
    private readonly ClientFactory _factory;
    private readonly Func<IConnectionMultiplexer?> _getCurrentClient;
    private readonly Func<IConnectionMultiplexer, bool> _trySwitchTo;
    private readonly MonotonicClock _clock;
    private readonly ILogger _logger;
    private Task _closingPrevious = Task.CompletedTask;
    private volatile string? _loggedFailure;

    public ClientMonitor(
        ClientFactory factory,
        Func<IConnectionMultiplexer?> getCurrentClient,
        Func<IConnectionMultiplexer, bool> trySwitchTo,
        MonotonicClock clock,
        ILogger logger)
    {
        _factory = factory;
        _getCurrentClient = getCurrentClient;
        _trySwitchTo = trySwitchTo;
        _clock = clock;
        _logger = logger;
        _check = new BackgroundCheck(WatchAsync);
    }

    /// <summary>Gets a value indicating whether the log shows why new clients currently fail.</summary>
    public bool IsFailureLogged => _loggedFailure is not null;

    /// <summary>Reports a failed connection, or a call that found no primary or received no reply.</summary>
    public void RequestCheck() => _check.Request();

    /// <summary>
    /// Requests a check if a newly opened client is disconnected. Nothing else might report the problem, because a client raises no event if its
    /// first connection attempts fail, and a client that is used only for pub/sub makes no calls that could fail.
    /// </summary>
    public void OnOpened(IConnectionMultiplexer client)
    {
        if (!client.IsConnected)
            RequestCheck();
    }

    /// <summary>Reports that the client has reconnected.</summary>
    public void OnRestored() => _factory.ClearFailure();

    public async ValueTask DisposeAsync()
    {
        await _check.DisposeAsync().ConfigureAwait(false);
        await _closingPrevious.ConfigureAwait(false);
    }

    private async Task WatchAsync(CancellationToken closing)
    {
        // Give the client time to recover before it's probed.
        var deadline = _clock.Now + RoundDuration;
        do
            await PauseAsync(PollInterval, closing).ConfigureAwait(false);
        while (_clock.Now < deadline && !closing.IsCancellationRequested && !CannotRecover());

        while (!closing.IsCancellationRequested)
        {
            var isResolved = await RunRoundAsync(closing).ConfigureAwait(false);
            if (isResolved)
                break;
            LogNewFailure();
        }

        _loggedFailure = null;
        foreach (var candidate in _candidates)
            _ = ClientShutdown.AbortAsync(candidate);
        _candidates.Clear();
    }

    // A client reconnects immediately after its connection is closed. If it's still disconnected, its credentials might have expired.
    private bool CannotRecover()
    {
        if (_getCurrentClient() is not { } client)
            return false;
        if (!client.IsConnected)
            return _factory.CanCredentialsChange;
        return ClientTopology.HasOnlyReplicas(client);
    }

    /// <summary>Runs one round of probing. Returns false if another round is needed.</summary>
    private async Task<bool> RunRoundAsync(CancellationToken closing)
    {
        if (_getCurrentClient() is not { } client)
            return true;
        var wasDisconnected = ClientTopology.HasClosedConnection(client);
        var health = await ClientHealth.ProbeAsync(client, _clock, closing).ConfigureAwait(false);
        if (health.IsHealthy || closing.IsCancellationRequested)
            return true;

        // A connection can close or reopen during the probe.
        wasDisconnected |= ClientTopology.HasClosedConnection(client);

        if (_candidates.Count < MaxCandidates)
            _candidates.Add(_factory.ConnectAsync(attempts: 1));
        var roundTimeout = PauseAsync(RoundDuration, closing);
        while (true)
        {
            var completed = await Task.WhenAny([.. _candidates, roundTimeout]).ConfigureAwait(false);
            if (completed is not Task<IConnectionMultiplexer> candidate)
                return false;

            _candidates.Remove(candidate);
            var candidateHealth = ClientHealth.None;
            if (candidate.IsCompletedSuccessfully)
                candidateHealth = await ClientHealth.ProbeAsync(candidate.Result, _clock, closing).ConfigureAwait(false);
            if (candidateHealth.IsBetterThan(health))
            {
                var isReplaced = TryReplace(client, candidate.Result, FindExpectedReason(health, wasDisconnected), closing);
                if (isReplaced)
                    return true;
            }

            _ = ClientShutdown.AbortAsync(candidate);
            if (!candidateHealth.HasPrimary)
                continue;

            // The unresponsive servers are down. Further rounds help only if calls still fail, because a replica might then take over at any time.
            var hadNewProblem = _check.TakeRequest();
            if (!hadNewProblem)
                return true;
        }
    }

    private bool TryReplace(IConnectionMultiplexer previous, IConnectionMultiplexer candidate, string? reason, CancellationToken closing)
    {
        using var critical = TimeCritical.Enter();

        // A replacement for a known reason, such as a failover or a restart, is logged as information. Otherwise, the client was stuck, so log a warning.
        if (!_trySwitchTo(candidate))
            return false;
        if (reason is null && _logger.IsEnabled(LogLevel.Warning))
            _logger.UnresponsiveClientReplaced(ClientTopology.FormatEndPoints(candidate));
        else if (reason is not null && _logger.IsEnabled(LogLevel.Information))
            _logger.ClientRecreated(ClientTopology.FormatEndPoints(candidate), reason);

        if (_closingPrevious.IsCompleted)
            _closingPrevious = ClosePreviousAsync(previous, closing);
        else
            _closingPrevious = Task.WhenAll(_closingPrevious, ClosePreviousAsync(previous, closing));
        return true;
    }

    private string? FindExpectedReason(ClientHealth health, bool wasDisconnected) => health switch
    {
        { HasOnlyReplicas: true } => "it reached no primary",
        { HasMissedPromotion: true } => "it treated a promoted server as a replica",
        _ when _factory.CanCredentialsChange => "it did not reconnect; the new one has the current credentials",
        _ when wasDisconnected => ClientTopology.ClosedConnectionReason,
        _ => null,
    };

    private void LogNewFailure()
    {
        using var critical = TimeCritical.Enter();
        if (_factory.FailureReason is not { } failure || failure == _loggedFailure)
            return;

        _loggedFailure = failure;
        _logger.NewClientConnectionFailed(failure);
    }

    private async Task ClosePreviousAsync(IConnectionMultiplexer previous, CancellationToken closing)
    {
        await PauseAsync(DrainTimeout, closing).ConfigureAwait(false);
        await previous.CloseAsync(allowCommandsToComplete: false).ConfigureAwait(false);
    }

    private async Task PauseAsync(TimeSpan pause, CancellationToken closing) =>
        await Task.Delay(pause, _clock.Provider, closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
