using System.Runtime.CompilerServices;
using RedisLocking.Scripting;
using RedisLocking.Simulation.Tests.Store;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Simulates one Redis server, including its keys, clock, subscribers, identity, and faults.</summary>
internal sealed class Server : IKeyspaceHost
{
    public const string TokenCounterKey = "locks:token";

    private static readonly Interpreter Lua = new();
    private static readonly ConditionalWeakTable<string, string> OlderTexts = [];

    // A failover must take longer than the counter can be ahead of the clock. Otherwise, fencing tokens could repeat.
    private static readonly TimeSpan MinFailoverTime = TimeSpan.FromMilliseconds(5);

    private readonly Run _run;
    private readonly HashSet<ServerScript> _cachedScripts = [];
    private long _busyUntil;
    private bool _isCallerOlder;
    private int _runId = 1;
    private TimeSpan _downUntil;

    public Server(Run run, int number)
    {
        _run = run;
        Name = $"Redis{(run.Scenario.IsQuorum ? number : null)}";
        Keys = new Keyspace(this);
        Info = "run_id:1";

        // A counter that is far ahead of the clock issues consecutive tokens, so any token that wasn't reserved causes a collision.
        var lastToken = !run.Scenario.LosesData && run.Dice.Chance(0.2) ? 1L << 50 : 1;
        Keys[TokenCounterKey] = new KeyEntry($"{lastToken}", [], KeyEntry.Never);
        Keys[TokenCounterKey + ":member"] = new KeyEntry("1", [], KeyEntry.Never);
        Keys[TokenCounterKey + ":promotion"] = new KeyEntry("1/", [], KeyEntry.Never);
    }

    public string Name { get; }

    public Keyspace Keys { get; }

    public List<Connection> Connections { get; } = [];

    public string Info { get; private set; }

    public long Microseconds
    {
        get
        {
            var start = Timeline.StartTime.ToUnixTimeMilliseconds() * 1000;
            var elapsed = (long)(_run.Now.TotalMicroseconds * _run.Scenario.ServerSpeed);
            return Math.Max(_busyUntil, start + elapsed);
        }
    }

    /// <summary>Gets the time for which a packet that arrives now must wait for the server.</summary>
    public TimeSpan RemainingDowntime => _downUntil - _run.Now;

    /// <summary>Converts the start of a millisecond on the server's clock to the time of the processes.</summary>
    public TimeSpan ToProcessTime(long millisecond)
    {
        if (millisecond == KeyEntry.Never)
            return TimeSpan.MaxValue;

        var elapsed = millisecond - Timeline.StartTime.ToUnixTimeMilliseconds();
        return TimeSpan.FromMilliseconds(elapsed / _run.Scenario.ServerSpeed);
    }

    public bool IsSubscribed(string channel) => Connections.Exists(connection => connection.IsSubscribed(channel));

    public void Publish(string channel, string message)
    {
        // The scripts of older versions don't send these messages.
        if (_isCallerOlder && message.Split(' ')[0] is "alert" or "ends" or "echo")
            return;
        foreach (var connection in Connections)
            connection.Publish(channel, message);
    }

    public void OnChanged(string key, KeyEntry? entry) => _run.History.OnChanged(this, key, entry);

    /// <summary>Executes a call and returns its reply.</summary>
    /// <param name="call">The call.</param>
    /// <param name="isOlder">Whether the caller runs an older release whose scripts don't support alerts.</param>
    public object? Run(Call call, bool isOlder)
    {
        if (call.Script is not { } script)
        {
            Keys.BeginCall();
            return Keys.Run("DELIFEQ", [.. call.Keys, .. call.Arguments]);
        }

        if (call.HasText)
            _cachedScripts.Add(script);
        if (!_run.Scenario.HasCachedScripts && !_cachedScripts.Contains(script))
            return new ErrorReply("NOSCRIPT No matching script.");

        _isCallerOlder = isOlder;
        var text = isOlder ? OlderTexts.GetValue(script.Text, DisableAlertRequests) : script.Text;
        var reply = Lua.Run(Keys, text, call.Keys, call.Arguments);

        // A real server doesn't grant more than one lock per microsecond.
        _busyUntil = Microseconds + call.Keys.Length;
        return reply;
    }

    public void Evict(string key)
    {
        _run.Trace?.Invoke($"{Name} evicts {key}");
        _run.History.OnLosingData(this, key);
        Keys[key] = null;
    }

    public void Flush()
    {
        _run.Trace?.Invoke($"{Name} is flushed");
        _run.History.OnLosingData(this, key: null);
        Keys.Restore([]);
    }

    public void FillMemory(TimeSpan duration)
    {
        _run.Trace?.Invoke($"{Name} is out of memory for {duration.TotalMilliseconds:0} ms");
        Keys.IsFull = true;
        _run.Timeline.Schedule(duration, () => Keys.IsFull = false);
    }

    /// <summary>Simulates a replica that stops replicating now and takes over after the specified time.</summary>
    public void FailOverAfter(TimeSpan lag)
    {
        var snapshot = Keys.Snapshot();
        var lossCountAtSnapshot = _run.History.LossCount;
        _run.Timeline.Schedule(lag, () =>
        {
            // Skip the failover after another data loss, because the snapshot would restore the lost data.
            if (!_run.Scenario.HaveFaultsStopped && lossCountAtSnapshot == _run.History.LossCount)
                FailOver(snapshot, lag);
        });
    }

    private static string DisableAlertRequests(string script) => script.Replace("WANTS_ALERT = 0.25", "WANTS_ALERT = 0", StringComparison.Ordinal);

    private void FailOver(Dictionary<string, KeyEntry> snapshot, TimeSpan lag)
    {
        _run.Trace?.Invoke($"{Name} fails over, and loses the writes of {lag.TotalMilliseconds:0.###} ms");
        _run.History.OnLosingData(this, key: null);
        Keys.Restore(snapshot);
        _run.History.OnRestored(this);
        _cachedScripts.Clear();
        _runId++;
        Info = $"run_id:{_runId} master_replid:{_runId} master_replid2:1";
        _downUntil = _run.Now + _run.Dice.NextLogUniform(MinFailoverTime, TimeSpan.FromMilliseconds(200));
        if (_run.Dice.Chance(0.2))
        {
            Keys.LacksReplicas = true;
            _run.Timeline.Schedule(_run.Dice.UpTo(TimeSpan.FromMilliseconds(300)), () => Keys.LacksReplicas = false);
        }

        // Only half of the failovers cause a reconnect, because connections remain open behind a proxy.
        if (_run.Dice.Chance(0.5))
        {
            foreach (var connection in Connections)
                connection.Reconnect();
        }
    }
}
