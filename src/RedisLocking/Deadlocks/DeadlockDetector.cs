using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Deadlocks;

/// <summary>
/// Reports the long waits of a provider to Redis, reads those of all other providers, and ends its own victims. It runs
/// only while the provider has long waits, or waits that are about to time out.
/// </summary>
/// <param name="stores">The servers. All providers must list them in the same order, and use the first one that answers.</param>
/// <param name="host">The provider's clock, rules and logger.</param>
/// <param name="provider">The random part of the provider's lease ids.</param>
internal sealed class DeadlockDetector(IReadOnlyList<ReportStore> stores, LeaseHost host, string provider) : IDeadlockSearch
{
    /// <summary>Limits the size of a report. It has the oldest waits.</summary>
    private const int MaxHoldsPerReport = 10_000;

    /// <summary>The traffic of all providers together. When waits pile up, the search slows down instead of Redis.</summary>
    private const double MaxBytesPerSecond = 8_000_000;

    // Waits that begin or end within this time share a call.
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(25);

    // How often a provider without a report reads those of the others, if it watches for deadlocks.
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(500);

    // How long a report outlives the time at which the next one is due.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    // After this time, a provider of a quorum tries its first server again.
    private static readonly TimeSpan FallbackTime = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly List<LongWait> _waits = [];
    private long _added;
    private TimeSpan _watchUntil;
    private bool _hasNewWaits;
    private bool _isRunning;

    // Only RunAsync uses these.
    private ClockReading? _clock;
    private TimeSpan _refreshAt;
    private TimeSpan _watchAt;
    private TimeSpan _pause = MinPause;
    private (int Index, TimeSpan Until) _fallback;
    private bool _hasReport;
    private bool _hasFailed;

    public RecentDeadlocks Recent { get; } = new();

    /// <summary>Short enough for every other report to be confirmed when a new wait searches for the first time.</summary>
    private TimeSpan RefreshInterval => host.Rules.SearchAfter!.Value / 4 is var quarter && quarter < WaitTimes.AskEvery ? quarter : WaitTimes.AskEvery;

    /// <summary>Adds a waiter with the leases of its flow. It is removed when its wait has ended.</summary>
    public void Add(Waiter waiter, LockLease[] held)
    {
        lock (_gate)
        {
            _waits.Add(new LongWait(waiter, held, (provider, ++_added)));
            _hasNewWaits = true;
            if (_isRunning)
                return;
            _isRunning = true;
        }

        _ = Task.Run(RunAsync);
    }

    public void WatchUntil(TimeSpan time)
    {
        lock (_gate)
        {
            _watchUntil = time > _watchUntil ? time : _watchUntil;
            if (_isRunning)
                return;
            _isRunning = true;
        }

        _ = Task.Run(RunAsync);
    }

    private async Task RunAsync()
    {
        _clock = null;
        _refreshAt = TimeSpan.Zero;
        while (TryContinue(host.Clock.Now, out var waits))
        {
            if (waits is not null)
            {
                _refreshAt = host.Clock.Now + RefreshInterval;

                // An answer of an unexpected form must not end all later searches.
                await SearchOrLogAsync(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await Task.Delay(_pause, host.Clock.Provider).ConfigureAwait(false);
        }
    }

    /// <summary>Returns false if there is nothing left to do.</summary>
    /// <param name="now">The time.</param>
    /// <param name="waits">The waits to report. Null if it is too early and nothing has changed.</param>
    private bool TryContinue(TimeSpan now, out LongWait[]? waits)
    {
        // While a victim's lock is passed on, the rest of its cycle has no time for the usual interval.
        var isDue = now >= _refreshAt || (_hasReport && Recent.IsHandingOver(now));
        lock (_gate)
        {
            var ended = _waits.RemoveAll(static wait => wait.HasEnded);
            waits = isDue || _hasNewWaits || ended > 0 ? [.. _waits] : null;
            _hasNewWaits = false;
            _isRunning = !host.IsClosing && (_waits.Count > 0 || _hasReport || now < _watchUntil);
            return _isRunning;
        }
    }

    private async Task SearchOrLogAsync(LongWait[] waits)
    {
        if (_fallback.Index != 0 && host.Clock.Now >= _fallback.Until)
            (_fallback, _clock) = (default, null);
        try
        {
            await SearchAsync(stores[_fallback.Index], waits).ConfigureAwait(false);
            _hasFailed = false;
        }
        catch (StoreFailure failure)
        {
            Array.ForEach(waits, wait => wait.Spare());
            _hasReport = false; // It ends by its TTL.
            _clock = null;
            _fallback = ((_fallback.Index + 1) % stores.Count, host.Clock.Now + FallbackTime);
            if (_hasFailed || host.IsClosing || waits.Length == 0)
                return;
            _hasFailed = true;
            host.Logger.DeadlockSearchFailed(failure.Message);
        }
    }

    private async Task SearchAsync(ReportStore store, LongWait[] waits)
    {
        Dictionary<WaitRecord, LongWait> own = [];
        if (_hasReport || Array.Exists(waits, wait => wait.HasLeases))
        {
            _clock ??= (await store.ReadAsync().ConfigureAwait(false)).Clock;
            own = Describe(waits, _clock.Value);
        }

        if (own.Count == 0 && !_hasReport && !MustWatch())
            return;

        _watchAt = host.Clock.Now + WatchInterval;
        var reply = await store.ExchangeAsync(provider, [.. own.Keys], (2 * _pause) + Grace).ConfigureAwait(false);
        _hasReport = own.Count > 0;
        _clock = reply.Clock;
        _pause = MinPause + TimeSpan.FromSeconds(reply.Traffic / MaxBytesPerSecond);
        var now = reply.Clock.ServerTime;
        WaitRecord[] records = [.. own.Keys, .. reply.Waits];
        var all = WaitGraph.FindCycles(records, now);
        Recent.Add(records, all, now, reply.Clock.Sent);
        var cycles = all.FindAll(cycle => own.ContainsKey(cycle.Victim));
        foreach (var wait in waits.Except(cycles.Select(cycle => own[cycle.Victim])))
            wait.Spare();
        foreach (var cycle in cycles)
        {
            if (cycle.Due > now && reply.Clock.Sent + (cycle.Due - now) is var due && due < _refreshAt)
                _refreshAt = due;
            own[cycle.Victim].Choose(cycle, now);
        }
    }

    private bool MustWatch()
    {
        var now = host.Clock.Now;
        lock (_gate)
            return _watchAt <= now && now < _watchUntil;
    }

    private Dictionary<WaitRecord, LongWait> Describe(LongWait[] waits, ClockReading clock)
    {
        Dictionary<WaitRecord, LongWait> own = [];
        var (now, holds) = (host.Clock.Now, 0);
        for (var index = 0; index < waits.Length && holds < MaxHoldsPerReport; index++)
        {
            if (waits[index].Describe(clock, now) is not { } record)
                continue;
            own.Add(record, waits[index]);
            holds += record.Holds.Count;
        }

        return own;
    }
}
