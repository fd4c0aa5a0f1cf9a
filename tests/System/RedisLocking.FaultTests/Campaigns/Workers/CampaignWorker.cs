using System.Globalization;
using RedisLocking.FaultTests.Histories;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.FaultTests.Campaigns.Workers;

/// <summary>Represents a campaign worker process and records its events.</summary>
internal sealed class CampaignWorker : IAsyncDisposable
{
    // This exceeds the maximum wait plus the tolerance of the checks, so that the checks report a wait that hangs.
    private static readonly TimeSpan ToStop = TimeSpan.FromSeconds(50);

    private readonly WorkerProcess _process;
    private readonly Task _reading;
    private readonly List<HistoryEvent> _events = [];
    private readonly Dictionary<int, string> _waiting = [], _holding = [];
    private readonly Lock _gate = new();
    private TimeSpan? _ended;
    private volatile bool _isEnding;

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

    public bool HasEnded => _reading.IsCompleted;

    /// <summary>Gets a value indicating whether the worker has reported that it holds a lock other than a probe lock.</summary>
    public bool Holds
    {
        get
        {
            lock (_gate)
                return _holding.Count > 0;
        }
    }

    /// <summary>Gets a value indicating whether the worker has a pending acquire attempt.</summary>
    public bool Waits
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
        const string Flows = "3";
        string[] trusted = access.Trusted is { } hash ? [hash] : [];
        string[] arguments =
        [
            "campaign", Text(seed), Flows, Milliseconds(plan.Ttl), Milliseconds(plan.LongestHold), register.Endpoint,
            $"{access.IsHeldOff}", Text(access.ReplicaAcks), $"{releasesInBackground}", .. trusted,
        ];
        return new CampaignWorker(name, await WorkerProcess.StartAsync(access.ConnectionString, arguments), access);
    }

    public void Pause()
    {
        if (!HasEnded)
            _process.Pause();
    }

    public void Resume()
    {
        if (!HasEnded)
            _process.Resume();
    }

    /// <summary>Blocks the worker's thread pool for the specified time.</summary>
    public Task StarveAsync(TimeSpan length) => TellAsync($"starve {Milliseconds(length)}");

    /// <summary>Makes the worker close its provider under load after the delay, and continue with a new one.</summary>
    public Task ReplaceProviderAsync(TimeSpan delay) => TellAsync($"replace {Milliseconds(delay)}");

    /// <summary>Returns whether the worker has reported that it holds the specified lock.</summary>
    public bool HoldsLock(string name)
    {
        lock (_gate)
            return _holding.ContainsValue(name);
    }

    /// <summary>Sends a command. See the worker's <c>Commands</c> class.</summary>
    public async Task TellAsync(string command)
    {
        Record(new Told(Clock.Now, Name, command));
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
            return _events.FindLast(one => one is Probed) is Probed last && last.Prefix == prefix;
    }

    public int CountGrants()
    {
        lock (_gate)
            return _events.Count(one => one is Granted);
    }

    public void Record(HistoryEvent one)
    {
        lock (_gate)
            Add(one);
    }

    /// <summary>Kills the worker and records the time at which it stopped holding its locks.</summary>
    public async Task KillAsync()
    {
        _isEnding = true;
        _ended ??= Clock.Now;
        await _process.KillAsync();
        await _reading.WithPatience();
    }

    /// <summary>Makes the worker finish its pending work, and waits until it exits.</summary>
    public async Task StopAsync()
    {
        _isEnding = true;
        await TellAsync("stop");
        if (await Task.WhenAny(_reading, Task.Delay(ToStop)) != _reading)
        {
            Record(new Failed(Clock.Now, Name, "it did not stop, because a call hangs"));
            await KillAsync();
        }

        await _reading;
    }

    /// <summary>Returns all events of the worker. The worker must have exited.</summary>
    public IEnumerable<HistoryEvent> Events() => [.. _events, new Ended(_ended ?? throw new InvalidOperationException($"{Name} has not exited."), Name)];

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        await Access.DisposeAsync();
    }

    private static string Milliseconds(TimeSpan time) => Text((int)time.TotalMilliseconds);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private async Task ReadAsync()
    {
        while (await _process.NextLineOrEndAsync() is { } line)
        {
            if (EventLine.IsWhole(line))
                Record(EventLine.Parse(Name, line));
        }

        if (!_isEnding)
            Record(new Failed(Clock.Now, Name, "it crashed; see the standard error"));
        _ended ??= Clock.Now;
    }

    private void Add(HistoryEvent one)
    {
        _events.Add(one);
        switch (one)
        {
            case Asked { IsProbe: false } asked:
                _waiting.Add(asked.Ask, asked.Lock);
                break;
            case Granted granted:
                if (_waiting.Remove(granted.Ask, out var name))
                    _holding.Add(granted.Ask, name);
                break;
            case Refused or Unavailable:
                _waiting.Remove(((AskEvent)one).Ask);
                break;
            case Releasing or Lost or Released:
                _holding.Remove(((AskEvent)one).Ask);
                break;
        }
    }
}
