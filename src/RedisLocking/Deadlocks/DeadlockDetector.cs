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
/// <remarks>
/// A <em>long wait</em> has lasted long enough to be checked for a deadlock. A <em>report</em> lists a provider's long waits and the locks that those waiters
/// hold. The <em>victim</em> of a cycle is the wait that is aborted to break it.
/// </remarks>
/// <param name="stores">
/// The servers that store the reports. All providers must list them in the same order, and they use the first one that responds.
/// </param>
/// <param name="host">The provider's clock, rules and logger.</param>
/// <param name="providerId">The random part of the provider's lease IDs.</param>
internal sealed class DeadlockDetector(IReadOnlyList<ReportStore> stores, LeaseHost host, string providerId) : IDeadlockSearch
{
    /// <summary>Limits the size of a report, measured in the locks that its waiters hold. The oldest waits are included first.</summary>
    private const int MaxHeldLocksPerReport = 10_000;

    /// <summary>
    /// Limits the combined traffic of all providers. When many waits accumulate, reports are sent less often, so that they don't overload Redis.
    /// </summary>
    private const double MaxBytesPerSecond = 8_000_000;

    // Waits that start or complete within this interval share a call.
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(25);

    // How often a provider that has no waits to report reads the reports of other providers (see WatchUntil).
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
    private ClockReading? _clockReading;
    private TimeSpan _refreshAt;
    private TimeSpan _watchAt;
    private TimeSpan _interval = MinInterval;
    private int _storeIndex;
    private TimeSpan _fallbackUntil;
    private bool _hasReport;
    private bool _isFailureLogged;

    public RecentDeadlocks Recent { get; } = new();

    /// <summary>
    /// Gets the target interval between reports, which the traffic limit can lengthen. The target is at most a quarter of the time after which a wait is
    /// first checked for a deadlock, so that the other providers have refreshed their reports by then.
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
            _waits.Add(new LongWait(waiter, held, (providerId, _lastWaitNumber)));
            _hasNewWaits = true;
            if (_isRunning)
                return;
            _isRunning = true;
        }

        _ = Task.Run(RunAsync);
    }

    /// <summary>Keeps reading the reports of other providers until the specified time, even if this provider has nothing to report.</summary>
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
        _clockReading = null;
        _refreshAt = TimeSpan.Zero;
        while (true)
        {
            var (nextStep, waits) = GetNextStep(host.Clock.Now);
            if (nextStep == NextStep.Stop)
                return;

            if (nextStep == NextStep.Search)
            {
                _refreshAt = host.Clock.Now + RefreshInterval;

                // Suppress exceptions, because a reply in an unexpected format must not stop all later searches.
                await SearchOrLogAsync(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await Task.Delay(_interval, host.Clock.Provider).ConfigureAwait(false);
        }
    }

    /// <summary>Removes completed waits, and returns the next step of the loop. For a search, also returns the waits to report.</summary>
    private (NextStep Step, LongWait[] Waits) GetNextStep(TimeSpan now)
    {
        // While a victim's lock is being handed off, the other waits in its cycle might time out before the next regular report, so report now.
        var isDue = now >= _refreshAt || (_hasReport && Recent.IsInHandoff(now));
        lock (_gate)
        {
            var removedCount = _waits.RemoveAll(static wait => wait.IsCompleted);
            var needsReport = isDue || _hasNewWaits || removedCount > 0;
            _hasNewWaits = false;
            var hasWork = _waits.Count > 0 || _hasReport || now < _watchUntil;
            _isRunning = !host.IsClosing && hasWork;
            if (!_isRunning)
                return (NextStep.Stop, Array.Empty<LongWait>());
            if (!needsReport)
                return (NextStep.Idle, Array.Empty<LongWait>());
            return (NextStep.Search, _waits.ToArray());
        }
    }

    private async Task SearchOrLogAsync(LongWait[] waits)
    {
        var isFallbackOver = _storeIndex != 0 && host.Clock.Now >= _fallbackUntil;
        if (isFallbackOver)
        {
            _storeIndex = 0;
            _clockReading = null;
        }

        try
        {
            await SearchAsync(stores[_storeIndex], waits).ConfigureAwait(false);
            _isFailureLogged = false;
        }
        catch (StoreFailure failure)
        {
            foreach (var wait in waits)
                wait.ClearVictim();
            _hasReport = false; // The report expires by its TTL.
            _clockReading = null;
            _storeIndex = (_storeIndex + 1) % stores.Count;
            _fallbackUntil = host.Clock.Now + FallbackTime;
            if (_isFailureLogged || host.IsClosing || waits.Length == 0)
                return;
            _isFailureLogged = true;
            host.OutageLog.For(host.Logger, failure).DeadlockSearchFailed(failure.Message);
        }
    }

    private async Task SearchAsync(ReportStore store, LongWait[] waits)
    {
        Dictionary<WaitRecord, LongWait> localWaits = [];
        if (_hasReport || Array.Exists(waits, wait => wait.HasLeases))
        {
            if (_clockReading is null)
            {
                var firstReply = await store.ReadAsync().ConfigureAwait(false);
                _clockReading = firstReply.Clock;
            }

            localWaits = CreateRecords(waits, _clockReading.Value);
        }

        if (localWaits.Count == 0 && !_hasReport && !IsWatchDue())
            return;

        _watchAt = host.Clock.Now + WatchInterval;
        var reportTtl = (2 * _interval) + ReportGracePeriod;
        var reply = await store.WriteAndReadAsync(providerId, [.. localWaits.Keys], reportTtl).ConfigureAwait(false);
        _hasReport = localWaits.Count > 0;
        _clockReading = reply.Clock;
        _interval = MinInterval + TimeSpan.FromSeconds(reply.Traffic / MaxBytesPerSecond);

        var serverNow = reply.Clock.ServerTime;
        WaitRecord[] records = [.. localWaits.Keys, .. reply.Waits];
        var allCycles = WaitGraph.FindCycles(records, serverNow);
        Recent.Add(records, allCycles, serverNow, reply.Clock.Sent);
        UpdateVictims(waits, localWaits, allCycles, reply.Clock);
    }

    /// <summary>Marks the waits of this provider that are the victim of a cycle, and clears the mark of all others.</summary>
    private void UpdateVictims(LongWait[] waits, Dictionary<WaitRecord, LongWait> localWaits, List<WaitCycle> allCycles, ClockReading clock)
    {
        // Each provider aborts only its own waits.
        var cycles = allCycles.FindAll(cycle => localWaits.ContainsKey(cycle.Victim));
        var victims = cycles.Select(cycle => localWaits[cycle.Victim]);
        foreach (var wait in waits.Except(victims))
            wait.ClearVictim();

        var serverNow = clock.ServerTime;
        foreach (var cycle in cycles)
        {
            // If the victim must not be aborted yet, search again no later than when it's due.
            if (cycle.Due > serverNow)
            {
                var localDue = clock.Sent + (cycle.Due - serverNow);
                if (localDue < _refreshAt)
                    _refreshAt = localDue;
            }

            localWaits[cycle.Victim].MarkAsVictim(cycle, serverNow);
        }
    }

    private bool IsWatchDue()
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
        for (var index = 0; index < waits.Length && leaseCount < MaxHeldLocksPerReport; index++)
        {
            var record = waits[index].CreateRecord(clock, now);
            if (record is null)
                continue;
            localWaits.Add(record, waits[index]);
            leaseCount += record.HeldLeases.Count;
        }

        return localWaits;
    }

    private enum NextStep
    {
        /// <summary>There's nothing left to report or watch, or the provider is being disposed.</summary>
        Stop,

        /// <summary>No report is due, and nothing has changed.</summary>
        Idle,

        /// <summary>The waits must be reported and searched for cycles.</summary>
        Search,
    }
}
