using Microsoft.Extensions.Logging;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Replaces our own client if a new one does better. A client does not recover by itself in these cases:
/// <list type="bullet">
/// <item>After a failover behind one DNS name, it stays connected to the former primary. Only a new connection resolves the name again.</item>
/// <item>It takes a promoted node of a Cluster for a replica, for up to a minute.</item>
/// <item>It connects again with credentials that have expired.</item>
/// <item>It does not recognize a Cluster that was down when the client was created.</item>
/// <item>It loses a connection that is opened while the previous one is still closing, and may then report forever that it is connected.</item>
/// <item>Its server disappeared without closing the connection. It then waits as long as TCP retransmits.</item>
/// </list>
/// </summary>
/// <remarks>
/// The client is in one of three states.
/// <list type="bullet">
/// <item><b>Trusted</b>: nothing is checked. A failed connection, or a call without a primary or an answer, makes the client suspected.</item>
/// <item><b>Suspected</b>: the client has a second to recover, unless it clearly cannot. Then each of its connections is asked. If all are
/// answered, and one by a primary, the client is trusted again. Otherwise it gets rivals.</item>
/// <item><b>Rivalled</b>: in each round, the client is asked again, and a new client connects. A rival that reaches a primary and does better
/// replaces the client. New calls and subscriptions then use the rival. The former client is closed after <see cref="DrainTimeout"/>, so that its
/// calls can end. A call that is lost then may have run. If both reach a primary and the rival does no better, the missing servers are down, and the
/// client is trusted. Otherwise the next round follows. Each round has a new rival, because the name or the password may have changed since.</item>
/// </list>
/// With Sentinels, <see cref="PrimaryFollower"/> does the same. A client of the application is never replaced.
/// </remarks>
internal sealed class ClientWatch : IAsyncDisposable
{
    // A rival whose packets are dropped waits for its connectTimeout. The next ones must not wait for it, because the name may lead elsewhere by then.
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

    public ClientWatch(ClientFactory factory, Func<IConnectionMultiplexer?> current, Func<IConnectionMultiplexer, bool> moveTo, MonotonicClock clock, ILogger logger)
    {
        (_factory, _current, _moveTo, _clock, _logger) = (factory, current, moveTo, clock, logger);
        _check = new BackgroundCheck(WatchAsync);
    }

    /// <summary>Reports a problem with a connection or a call. Every failed call is reported here.</summary>
    public void Suspect() => _check.Request();

    /// <summary>Called with a new client. If its first attempts have failed, it raises no event, and a client for messages makes no call that could fail.</summary>
    public void OnOpened(IConnectionMultiplexer client)
    {
        if (!client.IsConnected || ClientView.MissesCluster(client))
            Suspect();
    }

    /// <summary>Called when the client has connected again. Its calls may succeed although it does not recognize a Cluster.</summary>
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

    // A client connects again at once after its connection was closed. If it is still without one, its credentials may have expired.
    private bool CannotRecover() =>
        _current() is { } client && (client.IsConnected ? ClientView.HasOnlyReplicas(client) || ClientView.MissesCluster(client) : _factory.CanCredentialsChange);

    /// <summary>Runs one round. Returns false if another one is needed.</summary>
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
            var rivals = rival.IsCompletedSuccessfully ? await ClientAnswers.AskAsync(rival.Result, _clock, closing).ConfigureAwait(false) : ClientAnswers.None;
            if (rivals.AreBetterThan(answers) && TryReplace(client, rival.Result, answers, closing))
                return true;
            _ = ClientClosing.AbortAsync(rival);
            if (rivals.HavePrimary)
                return true;
        }

        return false;
    }

    private bool TryReplace(IConnectionMultiplexer former, IConnectionMultiplexer rival, ClientAnswers answers, CancellationToken closing)
    {
        using var critical = TimeCritical.Enter();
        var why = answers.AreOfReplicas ? "it reached no primary"
            : answers.MissCluster ? "it did not recognize the Cluster"
            : answers.MissPromotion ? "it took a promoted server for a replica"
            : _factory.CanCredentialsChange ? "it did not connect again; the new one has the current credentials"
            : null;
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
        if (_factory.Trouble is { } trouble && trouble != _loggedTrouble)
            _logger.NewClientFailed(_loggedTrouble = trouble);
    }

    private async Task LeaveAsync(IConnectionMultiplexer former, CancellationToken closing)
    {
        await PauseAsync(DrainTimeout, closing).ConfigureAwait(false);
        await former.CloseAsync(allowCommandsToComplete: false).ConfigureAwait(false);
    }

    private async Task PauseAsync(TimeSpan pause, CancellationToken closing) =>
        await Task.Delay(pause, _clock.Provider, closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
