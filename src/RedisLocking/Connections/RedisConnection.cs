using Microsoft.Extensions.Logging;
using RedisLocking.Core.Threads;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// The connection to Redis: the application's own client, or ours. Our client is opened when the host starts, or by the first
/// call. After a failed attempt, the next call tries again. Our client is also replaced if a new one does better
/// (<see cref="ClientWatch"/>), so callers must not keep the result of <see cref="OpenAsync"/>.
/// </summary>
internal sealed partial class RedisConnection : IAsyncDisposable, IDisposable
{
    private readonly Lock _gate = new();
    private readonly MonotonicClock _clock;
    private readonly ILogger _logger;
    private readonly ConnectionLog _log;
    private readonly Func<Task<IConnectionMultiplexer>> _open;
    private readonly Func<int> _database;
    private readonly List<Action<IConnectionMultiplexer>> _whenOpened = [];
    private readonly List<Action> _whenRestored = [];
    private readonly List<Action> _whenChanged = [];
    private readonly PrimarySearch _search;
    private readonly bool _ours;
    private Task<IConnectionMultiplexer>? _opening;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasFailed;
    private volatile bool _disposed;

    private RedisConnection(Func<Task<IConnectionMultiplexer>> open, Func<int> database, bool ours, MonotonicClock clock, ILogger logger)
    {
        _open = open;
        _database = database;
        _ours = ours;
        _search = new PrimarySearch(clock);
        _clock = clock;
        _logger = logger;
        _log = new ConnectionLog(logger);
    }

    public static RedisConnection Of(IConnectionMultiplexer multiplexer, MonotonicClock clock, ILogger logger) =>
        new(() => Task.FromResult(multiplexer), () => multiplexer.GetDatabase().Database, ours: false, clock, logger);

    /// <summary>The client, which may still be connecting. The attempt continues even if the caller stops waiting.</summary>
    public Task<IConnectionMultiplexer> OpenAsync()
    {
        var opening = Volatile.Read(ref _opening);
        if (opening is { IsCompletedSuccessfully: true } && !_disposed)
        {
            Role?.OnUsed(opening.Result);
            return opening;
        }

        lock (_gate)
        {
            if (_disposed)
                return Task.FromException<IConnectionMultiplexer>(new ObjectDisposedException(GetType().FullName));
            if (_opening is null or { IsFaulted: true } or { IsCanceled: true })
                _opening = OpenOnceAsync();
            return _opening;
        }
    }

    /// <summary>The client, if it was already opened.</summary>
    public IConnectionMultiplexer? Current => Volatile.Read(ref _opening) is { IsCompletedSuccessfully: true } opened ? opened.Result : null;

    /// <summary>Whether a client has ever been connected.</summary>
    public bool WasConnected { get; private set; }

    /// <summary>Completes when a connection was restored or lost after this call.</summary>
    public Task NextChangeAsync() => Volatile.Read(ref _changed).Task;

    /// <summary>Called when a call found no primary. Searches for it, unless a search is running.</summary>
    public void LookForPrimary()
    {
        OnUnanswered();
        if (Follower is null && Current is { } multiplexer)
            _search.Begin(multiplexer);
    }

    /// <summary>Called when a call was not answered. Checks whether the client is stuck.</summary>
    public void OnUnanswered()
    {
        Follower?.LookAgain();
        Watch?.Suspect();
        Spare?.OnUnanswered();
    }

    public ClusterDetection Cluster { get; } = new();

    /// <summary>Adds an action that runs when a client was opened. Call it before the first call.</summary>
    public void WhenOpened(Action<IConnectionMultiplexer> act) => _whenOpened.Add(act);

    /// <summary>Adds an action that runs when a connection was restored or the primary has changed, because the server may be another one. Call it before the first call.</summary>
    public void WhenRestored(Action act) => _whenRestored.Add(act);

    /// <summary>Adds an action that runs when a connection was restored or lost. Call it before the first call.</summary>
    public void WhenChanged(Action act) => _whenChanged.Add(act);

    /// <summary>Logs a warning from now on if a primary may evict keys. Call it before the first call.</summary>
    /// <param name="victims">What the server would evict, and the consequence.</param>
    public void WarnOfEviction(string victims)
    {
        Eviction = new EvictionCheck(victims, _clock, _logger);
        WhenOpened(Eviction.OnOpened);
        WhenRestored(Eviction.OnRestored);
    }

    /// <summary>Null unless <see cref="WarnOfEviction"/> was called.</summary>
    public EvictionCheck? Eviction { get; private set; }

    /// <summary>The logical database of the calls. Messages reach the clients of all databases.</summary>
    public int Database => _database();

    /// <summary>Whether the client is our own. It is then closed with this object.</summary>
    public bool IsOurs => _ours;

    public void Dispose()
    {
        var multiplexer = CloseOnce();
        _ = ClosePartsAsync();
        multiplexer?.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        var multiplexer = CloseOnce();
        await ClosePartsAsync().ConfigureAwait(false);
        if (multiplexer is not null)
            await ClientClosing.DrainAsync(multiplexer, _clock).ConfigureAwait(false);
    }

    private async Task<IConnectionMultiplexer> OpenOnceAsync()
    {
        // Connecting and the actions below must run outside the lock.
        await BlockedThread.Yield();
        var multiplexer = await _open().ConfigureAwait(false);
        Subscribe(multiplexer);
        SignalChange();

        bool closed;
        lock (_gate)
            closed = _disposed;
        if (closed && _ours)
            await multiplexer.CloseAsync(allowCommandsToComplete: false).ConfigureAwait(false);
        ObjectDisposedException.ThrowIf(closed, typeof(ILockProvider));
        foreach (var act in _whenOpened)
            act(multiplexer);
        return multiplexer;
    }

    /// <summary>Uses another client from now on, for the same or another primary. Returns false if this object is closed.</summary>
    private bool MoveTo(IConnectionMultiplexer multiplexer)
    {
        IConnectionMultiplexer? former;
        lock (_gate)
        {
            if (_disposed)
                return false;
            former = Current;
            _opening = Task.FromResult(multiplexer);
        }

        if (former is not null)
            Unsubscribe(former);
        Subscribe(multiplexer);
        _log.OnReplaced(multiplexer);
        SignalChange();
        foreach (var act in _whenOpened)
            act(multiplexer);
        OnAnotherServer();
        return true;
    }

    private void Subscribe(IConnectionMultiplexer multiplexer)
    {
        multiplexer.ConnectionFailed += OnFailed;
        multiplexer.ConnectionRestored += OnRestored;
        multiplexer.ConfigurationChanged += OnReconfigured;
        if (multiplexer.IsConnected)
            WasConnected = true;
    }

    private void Unsubscribe(IConnectionMultiplexer multiplexer)
    {
        multiplexer.ConnectionFailed -= OnFailed;
        multiplexer.ConnectionRestored -= OnRestored;
        multiplexer.ConfigurationChanged -= OnReconfigured;
    }

    private void OnFailed(object? sender, ConnectionFailedEventArgs failed)
    {
        using var critical = TimeCritical.Enter();
        if (failed.ConnectionType == ConnectionType.Interactive)
        {
            _hasFailed = true;
            Spare?.OnFirstInterrupted(isRestored: false);
        }

        _log.OnFailed(failed);
        SignalChange();
        OnUnanswered();
    }

    private void OnRestored(object? sender, ConnectionFailedEventArgs restored)
    {
        using var critical = TimeCritical.Enter();

        // The client also raises this event for the first connection.
        WasConnected = true;
        if (_hasFailed && restored.ConnectionType == ConnectionType.Interactive)
            Spare?.OnFirstInterrupted(isRestored: true);
        _log.OnRestored(restored);
        SignalChange();
        OnAnotherServer();
    }

    private void OnReconfigured(object? sender, EndPointEventArgs changed)
    {
        SignalChange();
        OnAnotherServer();
    }

    private void OnAnotherServer()
    {
        Cluster.AskAgain();
        foreach (var act in _whenRestored)
            act();
    }

    private void SignalChange()
    {
        Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
        foreach (var act in _whenChanged)
            act();
    }

    private Task ClosePartsAsync() =>
        Task.WhenAll(new IAsyncDisposable?[] { Follower, Watch, Spare, Eviction }.OfType<IAsyncDisposable>().Select(static part => part.DisposeAsync().AsTask()));

    private IConnectionMultiplexer? CloseOnce()
    {
        lock (_gate)
        {
            if (_disposed)
                return null;
            _disposed = true;
        }

        if (Current is not { } multiplexer)
            return null;

        Unsubscribe(multiplexer);
        return _ours ? multiplexer : null;
    }
}
