using System.Globalization;
using RedisLocking.FaultTests.Histories;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.FaultTests.Campaigns.Workers;

/// <summary>Represents a campaign worker process and records its events.</summary>
internal sealed class CampaignWorker : IAsyncDisposable
{
    // This exceeds the maximum wait plus the tolerance of the checks, so that the checks report a wait that hangs.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(50);

    private readonly WorkerProcess _process;
    private readonly Task _reading;
    private readonly List<HistoryEvent> _events = [];

    // The lock names of the pending attempts and of the held leases, keyed by attempt ID. Probe locks aren't included.
    private readonly Dictionary<int, string> _waiting = [];
    private readonly Dictionary<int, string> _holding = [];

    private readonly Lock _gate = new();
    private TimeSpan? _exitedAt;
    private volatile bool _isStopping;

    private CampaignWorker(string name, WorkerProcess process, WorkerAccess access)
    {
        Name = name;
        _process = process;
        Access = access;
        _reading = Task.Run(ReadAsync);
    }

    public string Name { get; }

    /// <summary>Gets the worker's connection settings and proxies.</summary>
    public WorkerAccess Access { get; }

    public bool HasExited => _reading.IsCompleted;

    /// <summary>Gets a value indicating whether the worker has reported that it holds a lock other than a probe lock.</summary>
    public bool IsHolding
    {
        get
        {
            lock (_gate)
                return _holding.Count > 0;
        }
    }

    /// <summary>Gets a value indicating whether the worker has a pending acquire attempt for a lock other than a probe lock.</summary>
    public bool IsWaiting
    {
        get
        {
            lock (_gate)
                return _waiting.Count > 0;
        }
    }

    public static async Task<CampaignWorker> StartAsync(
        string name, int seed, CampaignPlan plan, WorkerAccess access, RedisServer register, bool releasesInBackground)
    {
        const string ConcurrentCallers = "3";
        string[] trusted = access.TrustedCertificateHash is { } hash ? [hash] : [];
        string[] arguments =
        [
            "campaign", Format(seed), ConcurrentCallers, FormatMilliseconds(plan.Ttl), FormatMilliseconds(plan.MaxHoldTime), register.Endpoint,
            $"{access.SetsRestartHoldOff}", Format(access.ReplicaAcks), $"{releasesInBackground}", .. trusted,
        ];
        var process = await WorkerProcess.StartAsync(access.ConnectionString, arguments);
        return new CampaignWorker(name, process, access);
    }

    public void Pause()
    {
        if (!HasExited)
            _process.Pause();
    }

    public void Resume()
    {
        if (!HasExited)
            _process.Resume();
    }

    /// <summary>Blocks the worker's thread pool for the specified time.</summary>
    public Task StarveAsync(TimeSpan length) => SendAsync($"starve {FormatMilliseconds(length)}");

    /// <summary>Makes the worker close its provider under load after the delay, and continue with a new one.</summary>
    public Task ReplaceProviderAsync(TimeSpan delay) => SendAsync($"replace {FormatMilliseconds(delay)}");

    /// <summary>Returns whether the worker has reported that it holds the specified lock.</summary>
    public bool HoldsLock(string name)
    {
        lock (_gate)
            return _holding.ContainsValue(name);
    }

    /// <summary>Sends a command. See the worker's <c>Commands</c> class.</summary>
    public async Task SendAsync(string command)
    {
        Record(new CommandSent(Clock.Now, Name, command));
        try
        {
            await _process.SendAsync(command);
        }
        catch (IOException)
        {
            // The process has crashed. ReadAsync records the crash.
        }
    }

    /// <summary>Returns whether all probes with the specified name prefix have completed.</summary>
    public bool HasProbed(string prefix)
    {
        lock (_gate)
            return _events.FindLast(historyEvent => historyEvent is Probed) is Probed last && last.Prefix == prefix;
    }

    public int CountGrants()
    {
        lock (_gate)
            return _events.Count(historyEvent => historyEvent is Granted);
    }

    public void Record(HistoryEvent historyEvent)
    {
        lock (_gate)
            Add(historyEvent);
    }

    /// <summary>Kills the worker and records the time at which it stopped holding its locks.</summary>
    public async Task KillAsync()
    {
        _isStopping = true;
        _exitedAt ??= Clock.Now;
        await _process.KillAsync();
        await _reading.WithTestTimeout();
    }

    /// <summary>Makes the worker finish its pending work, and waits until it exits.</summary>
    public async Task StopAsync()
    {
        _isStopping = true;
        await SendAsync("stop");
        if (!await _reading.CompletesWithinAsync(StopTimeout))
        {
            Record(new Failed(Clock.Now, Name, "it did not stop, because a call hangs"));
            await KillAsync();
        }

        await _reading;
    }

    /// <summary>Returns all events of the worker. The worker must have exited.</summary>
    public IEnumerable<HistoryEvent> GetEvents()
    {
        var exitedAt = _exitedAt ?? throw new InvalidOperationException($"{Name} has not exited.");
        return [.. _events, new Exited(exitedAt, Name)];
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        await Access.DisposeAsync();
    }

    private static string FormatMilliseconds(TimeSpan time) => Format((int)time.TotalMilliseconds);

    private static string Format(int number) => number.ToString(CultureInfo.InvariantCulture);

    private async Task ReadAsync()
    {
        while (await _process.NextLineOrEndAsync() is { } line)
        {
            if (EventLine.IsComplete(line))
                Record(EventLine.Parse(Name, line));
        }

        if (!_isStopping)
            Record(new Failed(Clock.Now, Name, "it crashed; see the standard error"));
        _exitedAt ??= Clock.Now;
    }

    private void Add(HistoryEvent historyEvent)
    {
        _events.Add(historyEvent);
        switch (historyEvent)
        {
            case Requested { IsProbe: false } requested:
                _waiting.Add(requested.AttemptId, requested.Lock);
                break;
            case Granted granted:
                if (_waiting.Remove(granted.AttemptId, out var name))
                    _holding.Add(granted.AttemptId, name);
                break;
            case Rejected or Unavailable:
                _waiting.Remove(((AttemptEvent)historyEvent).AttemptId);
                break;
            case Releasing or Lost or Released:
                _holding.Remove(((AttemptEvent)historyEvent).AttemptId);
                break;
        }
    }
}
