using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Core.Locks.Deadlocks;

/// <summary>
/// Stores the deadlocks that a provider's searches found in the last few seconds. A cycle also blocks the waits that are queued behind it,
/// and those waits can time out after its victim (the wait that is chosen to break the cycle) was aborted.
/// </summary>
/// <remarks>
/// Times are measured by the provider's clock, except for the times in a <see cref="WaitRecord"/>, which use the store's clock. Each search replaces
/// the dictionaries instead of modifying them, so they can be read without locking.
/// </remarks>
internal sealed class RecentDeadlocks
{
    // A victim is aborted up to a second before the other waits time out, and the last search can be older than that.
    private static readonly TimeSpan RetentionPeriod = TimeSpan.FromSeconds(3);

    // A victim is aborted shortly before the first wait in its cycle times out, so that it can hand off its lock. This is the maximum time
    // between the two events.
    private static readonly TimeSpan HandoffPeriod = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private volatile Dictionary<LockName, BlockedLock> _blocked = [];

    // The locks that victims release to the other callers in their cycles, each with the time at which the victim is aborted.
    private volatile Dictionary<LockName, TimeSpan> _releasedByVictims = [];

    /// <summary>Records the result of a search.</summary>
    /// <param name="waits">All waits that the search has seen.</param>
    /// <param name="cycles">The cycles among these waits.</param>
    /// <param name="recordTime">The time of the search on the store's clock.</param>
    /// <param name="now">The time of the search on the provider's clock, or slightly earlier.</param>
    public void Add(IEnumerable<WaitRecord> waits, List<WaitCycle> cycles, TimeSpan recordTime, TimeSpan now)
    {
        if (cycles.Count == 0 && _blocked.Count == 0)
            return;

        lock (_gate)
        {
            var blocked = _blocked.Where(pair => now - pair.Value.DetectedAt <= RetentionPeriod).ToDictionary();
            foreach (var (name, (cycle, holderCount)) in WaitGraph.FindBlockedLocks(waits, cycles))
                blocked[name] = new BlockedLock(cycle, holderCount, recordTime, now);

            var releasedByVictims = _releasedByVictims
                .Where(pair => now - pair.Value <= HandoffPeriod && blocked.ContainsKey(pair.Key))
                .ToDictionary();
            foreach (var cycle in cycles.Where(cycle => cycle.IsLate))
            {
                var timeUntilAbort = cycle.Due > recordTime ? cycle.Due - recordTime : TimeSpan.Zero;
                releasedByVictims[cycle.LockReleasedByVictim] = now + timeUntilAbort;
            }

            _blocked = blocked;
            _releasedByVictims = releasedByVictims;
        }
    }

    /// <summary>Returns the exception for a wait that timed out because a deadlock blocked its lock, or null if no deadlock did.</summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="permits">See <see cref="WaitRecord.Permits"/>.</param>
    /// <param name="waited">The length of the wait.</param>
    /// <param name="retryAfter">The suggested delay before a retry.</param>
    /// <param name="now">The current time.</param>
    public LockDeadlockException? FindDeadlockException(LockName name, int permits, TimeSpan waited, TimeSpan? retryAfter, TimeSpan now)
    {
        if (!_blocked.TryGetValue(name, out var blocked))
            return null;

        var blocksAllPermits = blocked.BlockedHolderCount >= permits;
        var isRecent = now - blocked.DetectedAt <= RetentionPeriod;
        if (!blocksAllPermits || !isRecent)
            return null;

        return new LockDeadlockException(name, waited, blocked.Cycle.ToWaits(blocked.RecordTime), retryAfter);
    }

    /// <summary>Determines whether a victim was just aborted, so that the other waits in its cycle might be about to time out.</summary>
    public bool IsInHandoff(TimeSpan now)
    {
        var releasedByVictims = _releasedByVictims;
        return releasedByVictims.Count > 0 && releasedByVictims.Values.Any(abortedAt => IsWithinHandoffPeriod(abortedAt, now));
    }

    /// <summary>
    /// Determines whether the current async flow is preferred as the victim of its next deadlock, because it holds a lock that a victim just released.
    /// </summary>
    /// <remarks>
    /// The victim released the lock for the other callers in its cycle, but this flow acquired it because it was first in the queue. If the flow's next
    /// wait recreates the cycle, that wait must be aborted, or no caller would ever finish. The result is always false if the provider aborts victims
    /// as soon as it detects a cycle.
    /// </remarks>
    public bool MustYield(FlowRules rules, TimeSpan now)
    {
        if (rules.HasQuickVictims || !IsInHandoff(now))
            return false;

        var held = FlowLeases.GetHeld(rules);
        return Array.Exists(held, lease => _releasedByVictims.TryGetValue(lease.Name, out var abortedAt) && IsWithinHandoffPeriod(abortedAt, now));
    }

    private static bool IsWithinHandoffPeriod(TimeSpan abortedAt, TimeSpan now) => abortedAt <= now && now - abortedAt <= HandoffPeriod;

    private sealed record BlockedLock(WaitCycle Cycle, int BlockedHolderCount, TimeSpan RecordTime, TimeSpan DetectedAt);
}
