using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>
/// What a provider's searches have found in the last seconds. A cycle also harms the waits behind it, and they may outlive its victim.
/// </summary>
/// <remarks>Times are on the provider's clock, unless they are those of a record. Each search replaces the dictionaries, so readers need no gate.</remarks>
internal sealed class RecentDeadlocks
{
    // A victim leaves up to a second before the other waits time out, and the last search may be older than that.
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(3);

    // The longest time from the end of a victim to the timeout of the wait that made its cycle due.
    private static readonly TimeSpan HandOver = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private volatile Dictionary<LockName, BlockedLock> _blocked = [];

    // The locks that victims free for the rest of their cycles, each with the time at which its victim is ended.
    private volatile Dictionary<LockName, TimeSpan> _freed = [];

    /// <summary>Records the result of a search.</summary>
    /// <param name="waits">All waits that the search has seen.</param>
    /// <param name="cycles">Their cycles.</param>
    /// <param name="recordTime">The time of the search on the clock of the records.</param>
    /// <param name="now">The same time on the provider's clock, or a moment before.</param>
    public void Add(IEnumerable<WaitRecord> waits, List<WaitCycle> cycles, TimeSpan recordTime, TimeSpan now)
    {
        if (cycles.Count == 0 && _blocked.Count == 0)
            return;

        lock (_gate)
        {
            var blocked = _blocked.Where(one => now - one.Value.Seen <= Remembered).ToDictionary();
            foreach (var (name, (cycle, holders)) in WaitGraph.FindBlockedLocks(waits, cycles))
                blocked[name] = new BlockedLock(cycle, holders, recordTime, now);

            var freed = _freed.Where(one => now - one.Value <= HandOver && blocked.ContainsKey(one.Key)).ToDictionary();
            foreach (var cycle in cycles.Where(cycle => cycle.IsLate))
                freed[cycle.FreedByVictim] = cycle.Due > recordTime ? now + (cycle.Due - recordTime) : now;
            (_blocked, _freed) = (blocked, freed);
        }
    }

    /// <summary>The exception for a wait that has timed out. Null unless a deadlock has kept its lock taken.</summary>
    /// <param name="name">The lock.</param>
    /// <param name="permits">See <see cref="WaitRecord.Permits"/>.</param>
    /// <param name="waited">The length of the wait.</param>
    /// <param name="retryAfter">The hint of the conflict.</param>
    /// <param name="now">The time.</param>
    public LockDeadlockException? ExplainTimeout(LockName name, int permits, TimeSpan waited, TimeSpan? retryAfter, TimeSpan now) =>
        _blocked.TryGetValue(name, out var blocked) && blocked.Holders >= permits && now - blocked.Seen <= Remembered
            ? new LockDeadlockException(name, waited, blocked.Cycle.ToWaits(blocked.RecordTime), retryAfter)
            : null;

    /// <summary>Whether a victim has just been ended, and the rest of its cycle may be about to time out.</summary>
    public bool IsHandingOver(TimeSpan now) => _freed is { Count: > 0 } freed && freed.Values.Any(ended => IsHandingOver(ended, now));

    /// <summary>
    /// Whether the current flow holds a lock that a victim has just freed for the rest of its cycle. The flow was queued first, so it got the
    /// lock in their place. If its next wait closes the cycle again, that wait must be the victim. Otherwise no caller would ever finish.
    /// </summary>
    public bool MustGiveWay(FlowRules rules, TimeSpan now) =>
        !rules.HasQuickVictims && IsHandingOver(now)
        && Array.Exists(FlowLeases.Of(rules), lease => _freed.TryGetValue(lease.Name, out var ended) && IsHandingOver(ended, now));

    private static bool IsHandingOver(TimeSpan victimEnded, TimeSpan now) => victimEnded <= now && now - victimEnded <= HandOver;

    private sealed record BlockedLock(WaitCycle Cycle, int Holders, TimeSpan RecordTime, TimeSpan Seen);
}
