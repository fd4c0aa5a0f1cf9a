using RedisLocking.Core.Threads;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Manages a second client in addition to the main library-managed client. It sends the calls of a <see cref="BlockedThread"/>, and renewals
/// while all thread pool threads are blocked. It uses <see cref="ClientThreads"/>. The main client doesn't, because calls are faster on the pool.
/// </summary>
/// <remarks>
/// The spare client might rarely be used, so no failed call would reveal that it's stuck, can't authenticate, or is connected to a previous primary.
/// It's therefore replaced together with the main client, and compared with that client after either of them loses a connection.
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
        _ofFirst = ofFirst;
        _clock = clock;
        _check = new BackgroundCheck(CompareAsync);
    }

    /// <summary>Gets the spare client, or null while it isn't connected.</summary>
    public IConnectionMultiplexer? Connected =>
        Volatile.Read(ref _connecting) is { IsCompletedSuccessfully: true, Result: { IsConnected: true } client } ? client : null;

    /// <summary>
    /// Returns the spare client for a call that the main client doesn't send. Returns null while it isn't connected, or might be connected to a
    /// different server than <paramref name="first"/>.
    /// </summary>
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
    /// Called when the main client loses a connection, and when it restores one. The DNS name might now resolve to a different server, while the
    /// spare client stays connected to one that still grants locks. That is harmless for renewals.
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

    /// <summary>Gets whether the spare client has ever been requested for a call in place of the main client.</summary>
    public bool HasReplaced => Volatile.Read(ref _hasReplaced);

    /// <summary>Called when a call received no reply. The spare client might have sent that call.</summary>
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

    /// <summary>Schedules a comparison with the main client, which might have reconnected to a different server behind the same DNS name.</summary>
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
            // The DNS record or the password might have changed since the main client connected.
            if (client is null || !ClientView.Primaries(client).Any())
                Suspect();
        }
    }

    private async Task CompareAsync(CancellationToken closing)
    {
        await Task.Delay(ServerQuestion.AnswerTimeout, _clock.Provider, closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (closing.IsCancellationRequested || Volatile.Read(ref _connecting) is not { IsCompleted: true } spare)
            return;

        var spareHealth = spare.IsCompletedSuccessfully
            ? await ClientAnswers.AskServersAsync(spare.Result, _clock, closing).ConfigureAwait(false)
            : ClientAnswers.None;
        if (spareHealth.AreFlawless)
            return;

        var mainHealth = await ClientAnswers.AskServersAsync(_first!, _clock, closing).ConfigureAwait(false);
        if (!mainHealth.AreBetterThan(spareHealth))
            return;

        lock (_gate)
        {
            if (spare == _connecting)
                Replace_NeedsGate();
        }
    }
}
