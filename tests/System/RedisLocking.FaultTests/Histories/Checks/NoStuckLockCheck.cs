namespace RedisLocking.FaultTests.Histories.Checks;

/// <summary>Checks that a lock without a holder doesn't remain in Redis and isn't reported as held.</summary>
internal sealed class NoStuckLockCheck(TimeSpan tolerance) : IHistoryCheck
{
    // After this time, DisposeAsync stops waiting for acquisitions that have no holder. It stops waiting for releases later.
    private static readonly TimeSpan DisposeTimeout = TimeSpan.FromSeconds(1);

    public string Name => "no lock is stuck";

    public IEnumerable<Violation> Find(History history)
    {
        var attemptsByLock = history.Attempts.ToLookup(attempt => ((Requested)attempt[0]).Lock);
        foreach (var stuck in history.Events.OfType<Stuck>())
        {
            HistoryEvent[] excerpt = [.. attemptsByLock[stuck.Lock].SelectMany(attempt => attempt), stuck];
            var first = excerpt.Min(historyEvent => historyEvent.At);
            var closings = history.Events
                .OfType<Closed>()
                .Where(closed => closed.Process == stuck.Process && closed.At > first && closed.StartedAt < stuck.At)
                .ToArray();

            // A provider whose DisposeAsync timed out is allowed to leave a lock behind.
            var mayHaveTimedOut = closings.Any(closed => closed.At - closed.StartedAt >= DisposeTimeout);
            if (!mayHaveTimedOut)
                yield return Violation.Create(this, history, $"{stuck.Lock} stayed in Redis without a holder", [.. excerpt, .. closings]);
        }

        var failovers = history.Events.OfType<Fault>().Where(fault => fault.IsFailover).ToList();
        foreach (var attempts in attemptsByLock)
        {
            // No other process uses a probe lock, so its only attempt must not find it held.
            if (attempts.ToList() is [[Requested { IsProbe: true }, Rejected] onlyAttempt])
                yield return Violation.Create(this, history, $"the only caller that ever requested {attempts.Key} was rejected", onlyAttempt);
            else if (FindProlongedRejection(attempts, failovers) is { } excerpt)
                yield return Violation.Create(this, history, $"{attempts.Key} was busy for more than {tolerance.TotalSeconds:0} s without a holder", excerpt);
        }
    }

    // While a primary has no replica, ReplicaAcks releases each lock that Redis grants, so other callers see conflicts without a holder.
    // The campaign injects one fault at a time, so failovers don't overlap.
    private static TimeSpan GetTimeOutsideFailovers(TimeSpan from, TimeSpan until, List<Fault> failovers)
    {
        var duration = until - from;
        foreach (var failover in failovers)
        {
            var overlapStart = failover.At > from ? failover.At : from;
            var overlapEnd = failover.Until < until ? failover.Until : until;
            if (overlapEnd > overlapStart)
                duration -= overlapEnd - overlapStart;
        }

        return duration;
    }

    // Detects a process that keeps renewing a lock entry without a lease, which makes the lock outlive any TTL.
    private HistoryEvent[]? FindProlongedRejection(IEnumerable<IReadOnlyList<HistoryEvent>> attempts, List<Fault> failovers)
    {
        var events = attempts
            .SelectMany(attempt => attempt.Select(historyEvent => (Event: historyEvent, Attempt: attempt)))
            .OrderBy(pair => pair.Event.At);
        IReadOnlyList<HistoryEvent>? firstRejected = null;
        foreach (var (historyEvent, attempt) in events)
        {
            if (historyEvent is Granted or StillHeld or Releasing)
            {
                firstRejected = null;
            }
            else if (historyEvent is Rejected)
            {
                firstRejected ??= attempt;
                if (GetTimeOutsideFailovers(firstRejected[^1].At, attempt[0].At, failovers) > tolerance)
                    return [.. firstRejected, .. attempt];
            }
        }

        return null;
    }
}
