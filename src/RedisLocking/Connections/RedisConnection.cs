using Microsoft.Extensions.Logging;
using RedisLocking.Core.Threads;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Represents the connection to Redis, through either an application-managed or a library-managed client.</summary>
/// <remarks>
/// <para>The connection is in one of these states, which <c>_opening</c> and <c>_disposed</c> represent:</para>
/// <list type="bullet">
/// <item><b>Not opened</b>: there was no attempt yet, or the last one threw. The next <see cref="OpenAsync"/> starts a new attempt.</item>
/// <item><b>Opening</b>: all callers share one attempt.</item>
/// <item><b>Open</b>: <see cref="Current"/> returns the client. It isn't necessarily connected, because it reconnects automatically.</item>
/// <item><b>Disposed</b>: <see cref="OpenAsync"/> fails. This state is final.</item>
/// </list>
/// <para>These invariants apply:</para>
/// <list type="bullet">
/// <item>An application-managed client is never replaced or closed.</item>
/// <item>A library-managed client can be replaced at any time by <see cref="ClientWatch"/> or, with Sentinels, by <see cref="PrimaryFollower"/>.
/// Callers must therefore not cache the result of <see cref="OpenAsync"/>.</item>
/// <item>The state is assigned only under <c>_gate</c>, but connecting and the callbacks run outside it.</item>
/// <item>Callbacks must be registered before the first call, because their lists aren't synchronized.</item>
/// </list>
/// </remarks>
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

    /// <summary>Returns the client, which might still be connecting. The attempt continues even if the caller stops waiting.</summary>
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

    /// <summary>Gets the client, or null if it hasn't been opened yet.</summary>
    public IConnectionMultiplexer? Current => Volatile.Read(ref _opening) is { IsCompletedSuccessfully: true } opened ? opened.Result : null;

    /// <summary>Gets whether a client has ever been connected.</summary>
    public bool WasConnected { get; private set; }

    /// <summary>Returns a task that completes the next time that a connection is opened, restored, reconfigured or lost.</summary>
    public Task NextChangeAsync() => Volatile.Read(ref _changed).Task;

    /// <summary>Starts a search for the primary, unless one is running. Called when a call found no primary.</summary>
    public void LookForPrimary()
    {
        OnUnanswered();
        if (Follower is null && Current is { } multiplexer)
            _search.Begin(multiplexer);
    }

    /// <summary>Checks whether the client is stuck. Called when a call received no reply.</summary>
    public void OnUnanswered()
    {
        Follower?.LookAgain();
        Watch?.Suspect();
        Spare?.OnUnanswered();
    }

    public ClusterDetection Cluster { get; } = new();

    /// <summary>Registers a callback that runs when a client is opened or replaced.</summary>
    public void WhenOpened(Action<IConnectionMultiplexer> act) => _whenOpened.Add(act);

    /// <summary>Registers a callback that runs when a connection is restored or the primary changes. The server might then be a different one.</summary>
    public void WhenRestored(Action act) => _whenRestored.Add(act);

    /// <summary>Registers a callback that runs when a connection is opened, restored, reconfigured or lost.</summary>
    public void WhenChanged(Action act) => _whenChanged.Add(act);

    /// <summary>Enables a warning for primaries that might evict keys. Call this method before the first call to Redis.</summary>
    /// <param name="victims">The part of the warning that describes the data that the server would evict, and the consequence.</param>
    public void WarnOfEviction(string victims)
    {
        Eviction = new EvictionCheck(victims, _clock, _logger);
        WhenOpened(Eviction.OnOpened);
        WhenRestored(Eviction.OnRestored);
    }

    /// <summary>Gets the eviction check, or null if <see cref="WarnOfEviction"/> wasn't called.</summary>
    public EvictionCheck? Eviction { get; private set; }

    /// <summary>Gets the logical database for commands. Pub/sub messages reach the clients of all databases.</summary>
    public int Database => _database();

    /// <summary>Gets whether the client is library-managed, in which case it's closed together with this object.</summary>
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
        // Connecting and the callbacks must run outside the gate, which the caller holds.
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

    /// <summary>Switches to another client, for the same or a different primary. Returns false if this object is disposed.</summary>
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

    private Task ClosePartsAsync()
    {
        IAsyncDisposable?[] parts = [Follower, Watch, Spare, Eviction];
        return Task.WhenAll(parts.OfType<IAsyncDisposable>().Select(static part => part.DisposeAsync().AsTask()));
    }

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
