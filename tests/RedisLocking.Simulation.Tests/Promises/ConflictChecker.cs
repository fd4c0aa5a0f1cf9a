using RedisLocking.Core.Locks;
using RedisLocking.Simulation.Tests.World;
using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>
/// Checks that a conflict is reported only if another caller held the lock, never for an outage, a hold-off, or an acquisition that no caller
/// received.
/// </summary>
internal sealed class ConflictChecker(Run run)
{
    private Scenario Scenario => run.Scenario;

    public void Check(Attempt rejected)
    {
        var request = rejected.Request;
        var name = rejected.Worker.Name;

        // If two readers upgrade, the second is rejected immediately.
        var limit = request.Upgraded is null ? rejected.StartedAt + request.Wait : run.Now;
        if (request.Upgraded is null && (request.Wait < TimeSpan.Zero || run.Now < limit))
            throw new BrokenPromiseException($"a caller waits as long as it is willing to: {name} got a conflict before its timeout");

        // A waiter polls four times per second, or else when its wait expires. It can share a call that started before its own.
        var canFailImmediately = request.Wait == TimeSpan.Zero || request.Upgraded is not null;
        var lastAttempt = canFailImmediately ? rejected.StartedAt : limit - WaitTimes.PollInterval;
        var earliestReply = lastAttempt - (6 * Scenario.Latency) - TimeSpan.FromMilliseconds(6);
        var since = earliestReply - (Scenario.HasFaults ? rejected.Process.TotalPauseTime + (2 * Scenario.OperationDeadline) : TimeSpan.Zero);
        if (request.Names.Any(lockName => HadLocalCompetitor(rejected, lockName, Scenario.HasFaults ? since : rejected.StartedAt)))
            return;
        if (request.Names.Any(lockName => HadLocalPart(rejected, lockName, since)))
            return;
        if (!rejected.Process.CompletedCalls.Exists(call => call.ArrivedAt >= since))
        {
            throw new BrokenPromiseException(
                $"an outage is never a conflict: {name} got a conflict, and Redis has not replied since {since.TotalMilliseconds:0} ms");
        }

        var recentIds = request.Names.SelectMany(lockName => run.History.GetIdsSince(lockName, since, WaitersCauseConflict(lockName)));
        if (!recentIds.Any(id => CanCauseConflict(id, rejected)))
        {
            throw new BrokenPromiseException(
                $"a conflict has a holder: {name} got a conflict, and no other caller has had the lock since {since.TotalMilliseconds:0} ms");
        }
    }

    // A new caller doesn't overtake the waiters for a permit. During a hold-off, however, waiters can be queued for a free lock.
    private bool WaitersCauseConflict(string name)
    {
        var mayHoldOff = Scenario.HoldOff is not null && Scenario.LosesData;
        return name == Request.Main && Scenario.Permits is not null && !mayHoldOff;
    }

    // A caller that doesn't wait also gets a conflict while its own process is waiting for the lock.
    private bool HadLocalCompetitor(Attempt rejected, string name, TimeSpan since)
    {
        var hadLocalHolder = run.Referee.Tenures.Exists(tenure => IsCompetitor(tenure.Attempt, rejected, name) && !(tenure.EndedAt < since));
        if (hadLocalHolder)
            return true;
        if (Scenario.HasFaults && rejected.Request.Wait != TimeSpan.Zero)
            return false;

        return run.Referee.Attempts.Exists(other =>
        {
            var completedEarlier = other.EndedAt < since;
            var wasCanceledEarlier = other.EndedAt <= rejected.StartedAt && other.Cancellation.IsCancellationRequested;
            return IsCompetitor(other, rejected, name) && !completedEarlier && !wasCanceledEarlier;
        });
    }

    // An AllOf caller holds the first locks while it waits for a later one, and has no lease yet. It detects a loss within one TTL.
    private bool HadLocalPart(Attempt rejected, string name, TimeSpan since)
    {
        if (!run.Referee.OpenAttempts.Exists(other => other.Request.Names.Length > 1 && IsCompetitor(other, rejected, name)))
            return false;

        var heldSince = Scenario.LosesData ? since - Scenario.Ttl : since;
        return run.History.GetIdsSince(name, heldSince, withWaiters: false).Any(id => run.GetProcess(id) == rejected.Process);
    }

    private static bool IsCompetitor(Attempt other, Attempt rejected, string name)
    {
        if (other.Process != rejected.Process || !other.Request.Names.Contains(name))
            return false;
        if (other.Worker != rejected.Worker)
            return true;
        return other != rejected && rejected.Request.Upgraded is null && !other.Cancellation.IsCancellationRequested;
    }

    // After a fault, or if its calls are reordered, a process can conflict with an ID that it has abandoned.
    private bool CanCauseConflict(string id, Attempt rejected) =>
        run.GetProcess(id) != rejected.Process || LeaseIdText.IsReleased(id) || Scenario.HasFaults || !Scenario.KeepsOrder || !Scenario.KnowsScripts;
}
