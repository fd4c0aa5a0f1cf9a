using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Contention;
using RedisLocking.Deadlocks;
using RedisLocking.DetachedLeases;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Locks;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>One provider: the real table, coordinators, holds, sweeper and timing wheel, on a simulated store and wake channel.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Its only timer is virtual, and ends with the run.")]
internal sealed class Process
{
    // After a pause, the events that are overdue run in any order within this time.
    private static readonly TimeSpan Waking = TimeSpan.FromMilliseconds(1);

    // The timing wheel's tick, and the resolution of its timer.
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(6);

    private static readonly LockMetrics Metrics = new(null);

    private readonly Dictionary<string, string> _shortIds = [];
    private readonly Dictionary<string, string> _leaseIds = [];
    private readonly Run _run;
    private readonly LockKeys _keys = new KeySpace("locks").Of("order:42");
    private readonly LeaseHost _host;
    private readonly Sweeper _sweeper;
    private readonly LockTable _table;
    private readonly Kind _kind;
    private readonly Kind _reader;
    private TimeSpan _pausedUntil = TimeSpan.FromSeconds(-1);

    public Process(Run run, char name)
    {
        (_run, Name) = (run, name);
        var (scenario, time) = (run.Scenario, new ProcessTime(run, this));
        _host = new LeaseHost(new MonotonicClock(time), Metrics, NullLogger.Instance);
        _sweeper = new Sweeper(_host);
        Network = new Network(run, this);
        Wake = new SimulatedWakeChannel(run, this, _host.Wheel, onUnknown: id => _ = _kind!.LeaveAsync(_keys, id));
        var services = new ContentionServices(_host, new LeaseIds(time), Wake, _sweeper, scenario.LocalPassBudget)
        {
            MaxOutage = scenario.MaxOutage,
            Deadlocks = new DeadlockDetector([], _host, $"{name}"),
        };
        _table = new LockTable(services);
        var store = new SimulatedStore(run, this);
        _kind = new Kind(scenario, scenario.Permits is null ? "mutex" : scenario.HasReaders ? "write" : "semaphore", store, services);
        _reader = new Kind(scenario, "read", store, services);
    }

    public char Name { get; }

    public Network Network { get; }

    public SimulatedWakeChannel Wake { get; }

    public bool HasCrashed { get; private set; }

    public bool IsClosed { get; private set; }

    /// <summary>Whether a loss may not be signalled yet. An answer that is handled first after a pause moves its timer to the next tick.</summary>
    public bool IsPaused => _run.Now <= _pausedUntil + Waking + Tick;

    /// <summary>The sum of its pauses, with the whole of a current one.</summary>
    public TimeSpan Paused { get; private set; }

    public bool IsSweeping => _sweeper.Count > 0;

    /// <summary>What the provider still has, apart from ids that it sweeps. Null if there is nothing.</summary>
    public string? Leftover =>
        !_table.EmptiedAsync().IsCompleted ? "a coordinator"
        : _host.Unreleased != 0 ? "a lease"
        : Wake.HasWaiters ? "an id in its wake channel"
        : _host.Wheel.Entries().FirstOrDefault(entry => entry.GetType().DeclaringType != typeof(Sweeper)) is { } entry ? $"a timer of {entry.GetType().Name}"
        : null;

    public ValueTask<ILockLease?> AcquireAsync(bool reads, LeaseTerms terms, TimeSpan wait, CancellationToken cancellationToken) =>
        _table.AcquireAsync(reads ? _reader : _kind, _keys, terms, wait, OnConflict.ReturnNull, cancellationToken);

    /// <summary>Runs the action in this process: later if it is paused, and never if it has crashed.</summary>
    public void After(TimeSpan delay, Action action) => _run.Timeline.After(delay, () =>
    {
        if (HasCrashed)
            return;
        if (_run.Now < _pausedUntil)
            After(_pausedUntil - _run.Now + _run.Dice.UpTo(Waking), action);
        else
            action();
    });

    /// <summary>The id that the model knows, such as <c>A3</c>, or <c>A3r</c> for a reader. A real id has a random part, which must not decide anything.</summary>
    public string ShortId(string leaseId)
    {
        if (_shortIds.TryGetValue(leaseId, out var id))
            return id;
        id = _shortIds[leaseId] = $"{Name}{_shortIds.Count + 1}{(leaseId.EndsWith('r') ? "r" : "")}";
        _leaseIds[id] = leaseId;
        return id;
    }

    public string LeaseId(string shortId) => _leaseIds[shortId];

    public void Pause(TimeSpan duration)
    {
        if (_run.Now <= _pausedUntil + Waking)
            return;
        _run.Trace?.Invoke($"{Name} pauses for {duration.TotalMilliseconds:0} ms");
        _pausedUntil = _run.Now + duration;
        Paused += duration + Waking;
    }

    public void Crash()
    {
        _run.Trace?.Invoke($"{Name} crashes");
        HasCrashed = true;
        Wake.IsSubscribed = false;
    }

    public void Close()
    {
        _run.Trace?.Invoke($"{Name} closes its provider");
        IsClosed = true;
        _table.Close();
        _ = _host.CloseAsync();
    }

    private sealed class Kind(Scenario scenario, string name, ILockStore store, ContentionServices services) : LockKind(name, name == "read" ? "r" : "", store, services)
    {
        public override bool IsSharedInProcess => Name == "mutex";

        public override bool HasPermitQueue => !IsSharedInProcess && LocalPassBudget > TimeSpan.Zero;

        public override bool ExcludesItself => Name != "semaphore";

        public override bool HasSeveralHolders => Name is "semaphore" or "read";

        // Also for readers, so that a few of them are enough to need followers.
        public override int Permits => scenario.Permits ?? 1;

        public override Task<Detachment> DetachAsync(Hold hold, TimeSpan ttl) => throw new NotSupportedException("No worker detaches its lease.");
    }
}
