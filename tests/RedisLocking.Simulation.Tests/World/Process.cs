using RedisLocking.Acquisition;
using RedisLocking.Connections;
using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using StackExchange.Redis;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Simulates an application that has a real provider, a simulated clock, and simulated Redis clients.</summary>
internal sealed class Process
{
    // After a pause, overdue events run in random order within this interval.
    private static readonly TimeSpan ResumeInterval = TimeSpan.FromMilliseconds(1);

    // The timing wheel's tick, and the resolution of its timer.
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(6);

    private static readonly string[] QuorumAddresses = ["127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"];

    private readonly Run _run;
    private TimeSpan _pausedUntil = TimeSpan.FromSeconds(-1);
    private Task<ILockSession>? _session;
    private int _sessionCount;

    public Process(Run run, char name)
    {
        _run = run;
        Name = name;
        IsOlderVersion = ChooseIsOlderVersion(run, name);
        var isOverloaded = run.Scenario.HasOverloads && run.Dice.Chance(0.8);
        Overload = isOverloaded ? Overload.Choose(run.Dice, run.Scenario.OperationDeadline) : Overload.None;
        if (isOverloaded)
            run.Trace?.Invoke($"{name} has an {Overload}");
        Connections = [.. run.Servers.Select(server => new Connection(run, this, server))];
        foreach (var (server, connection) in run.Servers.Zip(Connections))
            server.Connections.Add(connection);

        var clients = Array.ConvertAll(Connections, connection => new Client(connection, run.Scenario.HasNativeDelete).Multiplexer);
        Setup = CreateSetup();
        Locks = run.Scenario.IsQuorum ? CreateQuorumProvider(Setup, clients) : new RedisLockProvider(Setup, clients[0]);
        Host = ((RedisLock)Locks.Mutex(Request.MainLock)).Kind.Host;
    }

    public char Name { get; }

    public Overload Overload { get; }

    public ProviderSetup Setup { get; }

    public ILockProvider Locks { get; }

    public LeaseHost Host { get; }

    public Connection[] Connections { get; }

    /// <summary>
    /// Gets a value indicating whether the process behaves like the first two releases, which send no alerts and poll four times per second.
    /// </summary>
    public bool IsOlderVersion { get; }

    /// <summary>Gets the calls whose replies have reached the process.</summary>
    public List<CompletedCall> CompletedCalls { get; } = [];

    /// <summary>Gets the messages that have reached the process.</summary>
    public List<(string Text, TimeSpan ArrivedAt)> Messages { get; } = [];

    /// <summary>Gets a value indicating whether the process has crashed, or has exited after closing its provider.</summary>
    public bool HasExited { get; private set; }

    /// <summary>Gets the time when the process started to close its provider, or null if it hasn't.</summary>
    public TimeSpan? ClosingSince { get; private set; }

    /// <summary>
    /// Gets a value indicating whether the process is paused or has just resumed, so that a loss might not be signaled yet. A reply that is handled
    /// first after a pause moves its timer to the next tick.
    /// </summary>
    public bool IsPaused => _run.Now <= _pausedUntil + ResumeInterval + Tick;

    /// <summary>Gets the total duration of all pauses, including the whole of the current one.</summary>
    public TimeSpan TotalPauseTime { get; private set; }

    public TimeSpan RunningTime => _run.Now - TotalPauseTime;

    /// <summary>Schedules an action in this process. The action is deferred while the process is paused, and never runs after it has exited.</summary>
    public void Schedule(TimeSpan delay, Action action) => _run.Timeline.Schedule(delay, () =>
    {
        if (HasExited)
            return;
        if (_run.Now < _pausedUntil)
            Schedule(_pausedUntil - _run.Now + _run.Dice.UpTo(ResumeInterval), action);
        else
            action();
    });

    /// <summary>Schedules the handling of a reply or a message, which an overload delays.</summary>
    public void Receive(TimeSpan transitTime, Action handle) => Schedule(transitTime + Overload.GetDelay(_run.Now + transitTime), handle);

    public Task DelayAsync(TimeSpan delay)
    {
        var end = new TaskCompletionSource();
        Schedule(delay, end.SetResult);
        return end.Task;
    }

    /// <summary>Returns the session that the workers share, and opens a new one if there is none or it's no longer valid.</summary>
    public Task<ILockSession> GetSessionAsync()
    {
        var isSessionOver = _session is { IsCompletedSuccessfully: true, Result: Sessions.RedisSession { Entry.IsInvalid: true } };
        if (_session is null || _session.IsFaulted || isSessionOver)
        {
            CloseSession();
            _session = Locks.OpenSessionAsync(_run.Scenario.Ttl).AsTask();
        }

        return _session;
    }

    public void CloseSession()
    {
        if (_session is not { IsCompletedSuccessfully: true, Result: var session })
            return;
        _run.Trace?.Invoke($"{Name} closes its session");
        _session = null;
        _ = session.DisposeAsync().AsTask();
    }

    public void Pause(TimeSpan duration)
    {
        if (_run.Now <= _pausedUntil + ResumeInterval)
            return;
        _run.Trace?.Invoke($"{Name} pauses for {duration.TotalMilliseconds:0} ms");
        _pausedUntil = _run.Now + duration;
        TotalPauseTime += duration + ResumeInterval;
    }

    public void Crash()
    {
        if (HasExited)
            return;
        _run.Trace?.Invoke($"{Name} crashes");
        Exit();
    }

    public void Exit() => HasExited = true;

    /// <summary>Shuts down gracefully by closing the session and the provider, stopping the workers, and exiting.</summary>
    public async Task CloseAsync()
    {
        if (ClosingSince is not null)
            return;
        _run.Trace?.Invoke($"{Name} closes its provider");
        ClosingSince = _run.Now;
        if (!_run.Scenario.ClosesSessionLast)
            CloseSession();
        var closing = ((IAsyncDisposable)Locks).DisposeAsync();
        if (_run.Scenario.ClosesSessionLast)
            CloseSession();
        foreach (var worker in _run.Workers.Where(worker => worker.Process == this))
            worker.Stop();
        await closing;
        _run.Trace?.Invoke($"{Name} exits");
        Exit();
    }

    private static bool ChooseIsOlderVersion(Run run, char name)
    {
        if (run.Scenario.StallsHandoffs)
            return name == 'A';
        return !run.Scenario.IsQuorum && run.Dice.Chance(0.15);
    }

    private static RedisQuorumLockProvider CreateQuorumProvider(ProviderSetup providerSetup, IConnectionMultiplexer[] clients) =>
        new(providerSetup, (setup, address) => RedisConnection.FromClient(clients[Array.IndexOf(QuorumAddresses, address)], setup.Clock, setup.Logger));

    private ProviderSetup CreateSetup()
    {
        var scenario = _run.Scenario;
        var time = new ProcessTime(_run, this);
        var options = new RedisLockOptions
        {
            Quorum = scenario.IsQuorum ? QuorumAddresses : [],
            Ttl = scenario.Ttl,
            MaxHold = scenario.MaxHold,
            RestartHoldOff = scenario.HoldOff,
            ReleaseInBackground = scenario.ReleasesInBackground,
            OperationDeadline = scenario.OperationDeadline,
            AdaptToLatency = scenario.DerivesBudget && !IsOlderVersion,
            MaxTurn = IsOlderVersion ? null : scenario.MaxTurn,
            MaxOutage = scenario.MaxOutage,
            Deadlocks = { Detect = false },
        };
        if (!scenario.DerivesBudget)
            options.LocalPassBudget = scenario.LocalPassBudget;

        return new ProviderSetup(options, time, loggerFactory: null, meterFactory: null)
        {
            Ids = new LeaseIds(time, $"{Name}", processId: 1, random: $"{(IsOlderVersion ? 'x' : 'o')}{Name}")
            {
                CreateSessionId = () => $"{Name - 'A' + 1}{++_sessionCount:000}",
            },
            Random = _run.Dice,
            StripeCount = 1,
            WasPoolStarved = period => Overload.GetOverlap(_run.Now - period, _run.Now) >= period / 2,
        };
    }
}
