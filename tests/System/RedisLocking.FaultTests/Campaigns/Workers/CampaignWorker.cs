using System.Globalization;
using RedisLocking.FaultTests.Histories;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.FaultTests.Campaigns.Workers;

/// <summary>A process of a campaign, and all that it said.</summary>
internal sealed class CampaignWorker : IAsyncDisposable
{
    // Longer than the longest wait and the patience of the checks, so that they name a wait that hangs.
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
        (Name, _process, Access) = (name, process, access);
        _reading = Task.Run(ReadAsync);
    }

    public string Name { get; }

    /// <summary>How it reaches Redis.</summary>
    public WorkerAccess Access { get; }

    public bool HasEnded => _reading.IsCompleted;

    /// <summary>Whether it holds a lock that others want, as far as it has said.</summary>
    public bool Holds
    {
        get
        {
            lock (_gate)
                return _holding.Count > 0;
        }
    }

    /// <summary>Whether it waits for an answer.</summary>
    public bool Waits
    {
        get
        {
            lock (_gate)
                return _waiting.Count > 0;
        }
    }

    public static async Task<CampaignWorker> StartAsync(string name, int seed, CampaignPlan plan, WorkerAccess access, RedisServer register, bool releasesInBackground)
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

    /// <summary>Has its thread pool blocked for that long.</summary>
    public Task StarveAsync(TimeSpan length) => TellAsync($"starve {Milliseconds(length)}");

    /// <summary>Has it close its provider under load after the delay, and go on with a new one.</summary>
    public Task ReplaceProviderAsync(TimeSpan delay) => TellAsync($"replace {Milliseconds(delay)}");

    /// <summary>Whether it holds this lock, as far as it has said.</summary>
    public bool HoldsLock(string name)
    {
        lock (_gate)
            return _holding.ContainsValue(name);
    }

    /// <summary>Sends a command; see <c>Commands</c> of the worker.</summary>
    public async Task TellAsync(string command)
    {
        Record(new Told(Clock.Now, Name, command));
        try
        {
            await _process.SendAsync(command);
        }
        catch (IOException)
        {
            // The process has crashed, which the reader records.
        }
    }

    /// <summary>Whether all probes whose names have this prefix have ended.</summary>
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

    /// <summary>Until now it lived; what it held, it holds no longer.</summary>
    public async Task KillAsync()
    {
        _isEnding = true;
        _ended ??= Clock.Now;
        await _process.KillAsync();
        await _reading.WithPatience();
    }

    /// <summary>Has it end what it began, and returns when it has ended.</summary>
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

    /// <summary>All that it said, once it has ended.</summary>
    public IEnumerable<HistoryEvent> Events() => [.. _events, new Ended(_ended ?? throw new InvalidOperationException($"{Name} has not ended."), Name)];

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
