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
/// <item>It doesn't recognize a Cluster that was down when the client was created.</item>
/// <item>It loses a connection that is opened while the previous one is still closing, and might then report forever that it's connected.</item>
/// <item>Its server disappears without closing the connection. The client then waits for as long as TCP retransmits.</item>
/// </list>
/// </summary>
/// <remarks>
/// The client is in one of three states.
/// <list type="bullet">
/// <item><b>Trusted</b>: nothing is checked. A failed connection, or a call that finds no primary or gets no reply, makes the client suspected.</item>
/// <item><b>Suspected</b>: the client gets one second to recover, unless it clearly can't. Then each of its connections is probed. If all of them
/// respond, and one server is a primary, the client is trusted again. Otherwise, it's compared with new clients.</item>
/// <item><b>Compared</b>: in each round, the client is probed again, and a new candidate client connects. A candidate that reaches a primary and
/// works better replaces the client for new calls and subscriptions. The previous client is closed after <see cref="DrainTimeout"/>, so that its
/// calls can complete. A call that fails at that point might have run. If both reach a primary and the candidate is no better, the missing servers
/// are down, and the client is trusted. Otherwise, another round follows with a new candidate, because the DNS record or the password might have
/// changed.</item>
/// </list>
/// With Sentinels, <see cref="PrimaryFollower"/> has this responsibility instead. An application-managed client is never replaced.
/// </remarks>
internal sealed class ClientWatch : IAsyncDisposable
{
    // A candidate whose packets are dropped waits for its connectTimeout. Later ones must not wait for it, because the DNS record might have changed.
    private const int MostRivals = 8;

    private static readonly TimeSpan Round = ServerQuestion.AnswerTimeout;
    private static readonly TimeSpan Glance = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly List<Task<IConnectionMultiplexer>> _rivals = [];
    private readonly BackgroundCheck _check;
    private readonly ClientFactory _factory;
    private readonly Func<IConnectionMultiplexer?> _current;
    private readonly Func<IConnectionMultiplexer, bool> _moveTo;
    private readonly MonotonicClock _clock;
    private readonly ILogger _logger;
    private Task _leaving = Task.CompletedTask;
    private string? _loggedTrouble;

    public ClientWatch(
        ClientFactory factory, Func<IConnectionMultiplexer?> current, Func<IConnectionMultiplexer, bool> moveTo, MonotonicClock clock, ILogger logger)
    {
        _factory = factory;
        _current = current;
        _moveTo = moveTo;
        _clock = clock;
        _logger = logger;
        _check = new BackgroundCheck(WatchAsync);
    }

    /// <summary>Reports a problem with a connection or a call. Every failed call is reported here.</summary>
    public void Suspect() => _check.Request();

    /// <summary>
    /// Checks a newly opened client. If its first connection attempts failed, it raises no event, and a pub/sub client makes no call that could fail.
    /// </summary>
    public void OnOpened(IConnectionMultiplexer client)
    {
        if (!client.IsConnected || ClientView.MissesCluster(client))
            Suspect();
    }

    /// <summary>Checks a client that has reconnected. Its calls might succeed even though it doesn't recognize a Cluster.</summary>
    public void OnRestored()
    {
        _factory.ForgetTrouble();
        if (_current() is { } client && ClientView.MissesCluster(client))
            Suspect();
    }

    public async ValueTask DisposeAsync()
    {
        await _check.DisposeAsync().ConfigureAwait(false);
        await _leaving.ConfigureAwait(false);
    }

    private async Task WatchAsync(CancellationToken closing)
    {
        var until = _clock.Now + Round;
        do
            await PauseAsync(Glance, closing).ConfigureAwait(false);
        while (_clock.Now < until && !closing.IsCancellationRequested && !CannotRecover());

        while (!closing.IsCancellationRequested && !await IsSettledAsync(closing).ConfigureAwait(false))
            LogTrouble();

        _loggedTrouble = null;
        foreach (var rival in _rivals)
            _ = ClientClosing.AbortAsync(rival);
        _rivals.Clear();
    }

    // A client reconnects immediately after its connection is closed. If it's still disconnected, its credentials might have expired.
    private bool CannotRecover()
    {
        if (_current() is not { } client)
            return false;
        return client.IsConnected ? ClientView.HasOnlyReplicas(client) || ClientView.MissesCluster(client) : _factory.CanCredentialsChange;
    }

    /// <summary>Runs one round of probing. Returns false if another round is needed.</summary>
    private async Task<bool> IsSettledAsync(CancellationToken closing)
    {
        if (_current() is not { } client)
            return true;
        var answers = await ClientAnswers.AskAsync(client, _clock, closing).ConfigureAwait(false);
        if (answers.AreFlawless || closing.IsCancellationRequested)
            return true;

        if (_rivals.Count < (answers.HavePrimary ? 1 : MostRivals))
            _rivals.Add(_factory.ConnectAsync(attempts: 1));
        var round = PauseAsync(Round, closing);
        while (await Task.WhenAny([.. _rivals, round]).ConfigureAwait(false) is Task<IConnectionMultiplexer> rival)
        {
            _rivals.Remove(rival);
            var candidateHealth = rival.IsCompletedSuccessfully
                ? await ClientAnswers.AskAsync(rival.Result, _clock, closing).ConfigureAwait(false)
                : ClientAnswers.None;
            if (candidateHealth.AreBetterThan(answers) && TryReplace(client, rival.Result, answers, closing))
                return true;
            _ = ClientClosing.AbortAsync(rival);
            if (candidateHealth.HavePrimary)
                return true;
        }

        return false;
    }

    private bool TryReplace(IConnectionMultiplexer former, IConnectionMultiplexer rival, ClientAnswers answers, CancellationToken closing)
    {
        using var critical = TimeCritical.Enter();
        var why = answers switch
        {
            { AreOfReplicas: true } => "it reached no primary",
            { MissCluster: true } => "it did not recognize the Cluster",
            { MissPromotion: true } => "it treated a promoted server as a replica",
            _ when _factory.CanCredentialsChange => "it did not reconnect; the new one has the current credentials",
            _ => null,
        };
        if (!_moveTo(rival))
            return false;
        if (why is null && _logger.IsEnabled(LogLevel.Warning))
            _logger.ClientReplaced(ClientView.NameOf(rival));
        else if (why is not null && _logger.IsEnabled(LogLevel.Information))
            _logger.ClientRenewed(ClientView.NameOf(rival), why);
        _leaving = _leaving.IsCompleted ? LeaveAsync(former, closing) : Task.WhenAll(_leaving, LeaveAsync(former, closing));
        return true;
    }

    private void LogTrouble()
    {
        using var critical = TimeCritical.Enter();
        if (_factory.Trouble is not { } trouble || trouble == _loggedTrouble)
            return;

        _loggedTrouble = trouble;
        _logger.NewClientFailed(trouble);
    }

    private async Task LeaveAsync(IConnectionMultiplexer former, CancellationToken closing)
    {
        await PauseAsync(DrainTimeout, closing).ConfigureAwait(false);
        await former.CloseAsync(allowCommandsToComplete: false).ConfigureAwait(false);
    }

    private async Task PauseAsync(TimeSpan pause, CancellationToken closing) =>
        await Task.Delay(pause, _clock.Provider, closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
