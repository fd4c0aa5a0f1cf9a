using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Deadlocks;

/// <summary>
/// Reports a provider's long waits to Redis, reads the waits of all other providers, and aborts the deadlock victims that belong to this provider. It
/// runs only while the provider has long waits or waits that are about to time out.
/// </summary>
/// <param name="stores">
/// The servers that store the reports. All providers must list them in the same order, and they use the first one that responds.
/// </param>
/// <param name="host">The provider's clock, rules and logger.</param>
/// <param name="provider">The random part of the provider's lease IDs.</param>
internal sealed class DeadlockDetector(IReadOnlyList<ReportStore> stores, LeaseHost host, string provider) : IDeadlockSearch
{
    /// <summary>Limits the size of a report. The oldest waits are included first.</summary>
    private const int MaxHoldsPerReport = 10_000;

    /// <summary>Limits the combined traffic of all providers, so that a buildup of waits slows down the detection instead of Redis.</summary>
    private const double MaxBytesPerSecond = 8_000_000;

    // Waits that start or complete within this interval share a call.
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(25);

    // How often a provider that has no report reads the other reports while it watches for deadlocks.
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(500);

    // How long a report remains in Redis after the next one is due.
    private static readonly TimeSpan ReportGracePeriod = TimeSpan.FromSeconds(2);

    // How long a quorum provider uses a fallback server before it tries the first server again.
    private static readonly TimeSpan FallbackTime = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly List<LongWait> _waits = [];
    private long _lastWaitNumber;
    private TimeSpan _watchUntil;
    private bool _hasNewWaits;
    private bool _isRunning;

    // These fields are accessed only by RunAsync.
    private ClockReading? _clock;
    private TimeSpan _refreshAt;
    private TimeSpan _watchAt;
    private TimeSpan _interval = MinInterval;
    private (int Index, TimeSpan Until) _fallback;
    private bool _hasReport;
    private bool _hasFailed;

    public RecentDeadlocks Recent { get; } = new();

    /// <summary>
    /// Gets the interval between reports. It's short enough that every other report is confirmed by the time a new wait is first checked.
    /// </summary>
    private TimeSpan RefreshInterval
    {
        get
        {
            var quarter = host.Rules.SearchAfter!.Value / 4;
            return quarter < WaitTimes.PollInterval ? quarter : WaitTimes.PollInterval;
        }
    }

    /// <summary>Adds a waiter together with the leases of its async flow. The waiter is removed when its wait completes.</summary>
    public void Add(Waiter waiter, LockLease[] held)
    {
        lock (_gate)
        {
            _lastWaitNumber++;
            _waits.Add(new LongWait(waiter, held, (provider, _lastWaitNumber)));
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
            if (time > _watchUntil)
                _watchUntil = time;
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

                // A reply in an unexpected format must not stop all later searches.
                await SearchOrLogAsync(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await Task.Delay(_interval, host.Clock.Provider).ConfigureAwait(false);
        }
    }

    /// <summary>Determines the work for the next iteration. Returns false if there's nothing left to do.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="waits">The waits to report, or null if no report is due and nothing has changed.</param>
    private bool TryContinue(TimeSpan now, out LongWait[]? waits)
    {
        // While a victim's lock is being handed off, the other waits in its cycle don't have time for the regular interval.
        var isDue = now >= _refreshAt || (_hasReport && Recent.IsInHandoff(now));
        lock (_gate)
        {
            var removedCount = _waits.RemoveAll(static wait => wait.IsCompleted);
            var needsReport = isDue || _hasNewWaits || removedCount > 0;
            waits = needsReport ? [.. _waits] : null;
            _hasNewWaits = false;
            _isRunning = !host.IsClosing && (_waits.Count > 0 || _hasReport || now < _watchUntil);
            return _isRunning;
        }
    }

    private async Task SearchOrLogAsync(LongWait[] waits)
    {
        if (_fallback.Index != 0 && host.Clock.Now >= _fallback.Until)
        {
            _fallback = default;
            _clock = null;
        }

        try
        {
            await SearchAsync(stores[_fallback.Index], waits).ConfigureAwait(false);
            _hasFailed = false;
        }
        catch (StoreFailure failure)
        {
            foreach (var wait in waits)
                wait.ClearVictim();
            _hasReport = false; // The report expires by its TTL.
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
        Dictionary<WaitRecord, LongWait> localWaits = [];
        if (_hasReport || Array.Exists(waits, wait => wait.HasLeases))
        {
            if (_clock is null)
            {
                var firstReply = await store.ReadAsync().ConfigureAwait(false);
                _clock = firstReply.Clock;
            }

            localWaits = CreateRecords(waits, _clock.Value);
        }

        if (localWaits.Count == 0 && !_hasReport && !MustWatch())
            return;

        _watchAt = host.Clock.Now + WatchInterval;
        var reportTtl = (2 * _interval) + ReportGracePeriod;
        var reply = await store.WriteAndReadAsync(provider, [.. localWaits.Keys], reportTtl).ConfigureAwait(false);
        _hasReport = localWaits.Count > 0;
        _clock = reply.Clock;
        _interval = MinInterval + TimeSpan.FromSeconds(reply.Traffic / MaxBytesPerSecond);

        var now = reply.Clock.ServerTime;
        WaitRecord[] records = [.. localWaits.Keys, .. reply.Waits];
        var allCycles = WaitGraph.FindCycles(records, now);
        Recent.Add(records, allCycles, now, reply.Clock.Sent);

        // Each provider aborts only its own waits.
        var cycles = allCycles.FindAll(cycle => localWaits.ContainsKey(cycle.Victim));
        foreach (var wait in waits.Except(cycles.Select(cycle => localWaits[cycle.Victim])))
            wait.ClearVictim();
        foreach (var cycle in cycles)
        {
            if (cycle.Due > now)
            {
                var localDue = reply.Clock.Sent + (cycle.Due - now);
                if (localDue < _refreshAt)
                    _refreshAt = localDue;
            }

            localWaits[cycle.Victim].MarkAsVictim(cycle, now);
        }
    }

    private bool MustWatch()
    {
        var now = host.Clock.Now;
        lock (_gate)
            return _watchAt <= now && now < _watchUntil;
    }

    private Dictionary<WaitRecord, LongWait> CreateRecords(LongWait[] waits, ClockReading clock)
    {
        Dictionary<WaitRecord, LongWait> localWaits = [];
        var now = host.Clock.Now;
        var leaseCount = 0;
        for (var index = 0; index < waits.Length && leaseCount < MaxHoldsPerReport; index++)
        {
            var record = waits[index].CreateRecord(clock, now);
            if (record is null)
                continue;
            localWaits.Add(record, waits[index]);
            leaseCount += record.Holds.Count;
        }

        return localWaits;
    }
}
