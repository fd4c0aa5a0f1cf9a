using RedisLocking.Core.Threads;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// A second client beside our own. It sends renewals if the first client cannot, because all threads of the thread pool are blocked, and the
/// calls of a <see cref="BlockedThread"/>. It uses <see cref="ClientThreads"/>. The first client does not, because calls are faster on the pool.
/// </summary>
/// <remarks>
/// It may be rarely used, so no failed call would show that it is stuck, refused or left with a former primary. It is therefore replaced together with
/// the first client, and compared with it after either of them has lost a connection.
/// </remarks>
internal sealed class SpareClient : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly ClientFactory _ofFirst;
    private readonly MonotonicClock _clock;
    private readonly BackgroundCheck _check;
    private volatile IConnectionMultiplexer? _first;
    private Task<IConnectionMultiplexer>? _connecting;
    private bool _isClosed;
    private bool _hasReplaced;
    private bool _mayBeElsewhere;

    public SpareClient(ClientFactory ofFirst, MonotonicClock clock)
    {
        (_ofFirst, _clock) = (ofFirst, clock);
        _check = new BackgroundCheck(CompareAsync);
    }

    /// <summary>The client. Null while it is not connected.</summary>
    public IConnectionMultiplexer? Connected =>
        Volatile.Read(ref _connecting) is { IsCompletedSuccessfully: true, Result: { IsConnected: true } client } ? client : null;

    /// <summary>The client, for a call that only it sends. Null while it is not connected, or may be with another server than <paramref name="first"/>.</summary>
    public IConnectionMultiplexer? Replacing(IConnectionMultiplexer first)
    {
        lock (_gate)
        {
            _hasReplaced = true;
            if (_mayBeElsewhere && first.IsConnected)
                Replace_NeedsGate();
            return first == _first && !_mayBeElsewhere ? Connected : null;
        }
    }

    /// <summary>
    /// Called when the first client has lost a connection, and when it has a new one. The name may lead to another server now, while this
    /// client stays with one that still grants locks. That does no harm to renewals.
    /// </summary>
    public void OnFirstInterrupted(bool isRestored)
    {
        lock (_gate)
        {
            _mayBeElsewhere = _first is not null;
            if (isRestored && _mayBeElsewhere && _hasReplaced)
                Replace_NeedsGate();
        }
    }

    /// <summary>Whether the client has ever been asked to send a call in place of the first one.</summary>
    public bool HasReplaced => Volatile.Read(ref _hasReplaced);

    /// <summary>Called when a call was not answered, which this client may have sent.</summary>
    public void OnUnanswered()
    {
        if (HasReplaced)
            Suspect();
    }

    /// <summary>Connects a new client to the servers of <paramref name="first"/>.</summary>
    public void Follow(IConnectionMultiplexer first)
    {
        lock (_gate)
        {
            _first = first;
            Replace_NeedsGate();
        }
    }

    /// <summary>Called when the first client has connected again, possibly to another server behind the same name.</summary>
    public void Suspect() => _check.Request();

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
            _isClosed = true;
        await _check.DisposeAsync().ConfigureAwait(false);
        await ClientClosing.AbortAsync(_connecting).ConfigureAwait(false);
    }

    private void Replace_NeedsGate()
    {
        if (_isClosed)
            return;
        _mayBeElsewhere = false;
        _ = ClientClosing.AbortAsync(_connecting);
        _connecting = ConnectAsync(_ofFirst.For(ConnectionText.WithThreads(_ofFirst.Options, _first!.GetEndPoints(configuredOnly: true))));
    }

    private async Task<IConnectionMultiplexer> ConnectAsync(ClientFactory factory)
    {
        IConnectionMultiplexer? client = null;
        try
        {
            client = await factory.ConnectAsync().ConfigureAwait(false);
            client.ConnectionFailed += (_, _) => Suspect();
            return client;
        }
        finally
        {
            // The name or the password may have changed since the first client has connected.
            if (client is null || !ClientView.Primaries(client).Any())
                Suspect();
        }
    }

    private async Task CompareAsync(CancellationToken closing)
    {
        await Task.Delay(ServerQuestion.AnswerTimeout, _clock.Provider, closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (closing.IsCancellationRequested || Volatile.Read(ref _connecting) is not { IsCompleted: true } spare)
            return;

        var answers = spare.IsCompletedSuccessfully ? await ClientAnswers.AskServersAsync(spare.Result, _clock, closing).ConfigureAwait(false) : ClientAnswers.None;
        if (answers.AreFlawless || !(await ClientAnswers.AskServersAsync(_first!, _clock, closing).ConfigureAwait(false)).AreBetterThan(answers))
            return;
        lock (_gate)
        {
            if (spare == _connecting)
                Replace_NeedsGate();
        }
    }
}
