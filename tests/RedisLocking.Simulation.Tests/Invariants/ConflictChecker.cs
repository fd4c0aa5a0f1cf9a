using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;
using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.Invariants;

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
        var workerName = rejected.Worker.Name;

        // An upgrade can fail before its timeout. If two readers upgrade, the second is rejected immediately.
        var hasTimedOut = request.Wait >= TimeSpan.Zero && run.Now >= rejected.StartedAt + request.Wait;
        if (request.Upgraded is null && !hasTimedOut)
            throw new InvariantViolationException($"a caller waits until its timeout: {workerName} got a conflict too early");

        var since = GetEarliestCauseTime(rejected);
        var localSince = Scenario.HasFaults ? since : rejected.StartedAt;
        if (request.Names.Any(lockName => HadLocalCompetitor(rejected, lockName, localSince)))
            return;
        if (request.Names.Any(lockName => WasHeldByLocalMultiLock(rejected, lockName, since)))
            return;
        if (!rejected.Process.CompletedCalls.Exists(call => call.ArrivedAt >= since))
        {
            throw new InvariantViolationException(
                $"an outage is never a conflict: {workerName} got a conflict, and Redis has not replied since {since.TotalMilliseconds:0} ms");
        }

        var recentIds = request.Names.SelectMany(lockName => run.History.GetIdsSince(lockName, since, WaitersCauseConflict(lockName)));
        if (!recentIds.Any(id => CanCauseConflict(id, rejected)))
        {
            throw new InvariantViolationException(
                $"a conflict has a holder: {workerName} got a conflict, and no other caller has held the lock since {since.TotalMilliseconds:0} ms");
        }
    }

    // Returns the earliest time at which the state of the lock can have caused the conflict.
    private TimeSpan GetEarliestCauseTime(Attempt rejected)
    {
        // A waiter polls four times per second, or else when its wait expires. It can share a call that started before its own.
        var request = rejected.Request;
        var canFailImmediately = request.Wait == TimeSpan.Zero || request.Upgraded is not null;
        var lastPoll = canFailImmediately ? rejected.StartedAt : rejected.StartedAt + request.Wait - WaitTimes.PollInterval;
        var earliestReply = lastPoll - (6 * Scenario.Latency) - TimeSpan.FromMilliseconds(6);
        var faultDelay = Scenario.HasFaults ? rejected.Process.TotalPauseTime + (2 * Scenario.OperationDeadline) : TimeSpan.Zero;
        return earliestReply - faultDelay;
    }

    // A new caller doesn't overtake the waiters for a permit. During a hold-off, however, waiters can be queued for a free lock.
    private bool WaitersCauseConflict(string name)
    {
        var mayHoldOff = Scenario.HoldOff is not null && Scenario.LosesData;
        return name == Request.MainLock && Scenario.Permits is not null && !mayHoldOff;
    }

    // A caller that doesn't wait also gets a conflict while its own process is waiting for the lock.
    private bool HadLocalCompetitor(Attempt rejected, string name, TimeSpan since)
    {
        var hadLocalHolder = run.Checks.Tenures
            .Where(tenure => tenure.ReleaseCompletedAt is null || tenure.ReleaseCompletedAt >= since)
            .Any(tenure => IsCompetitor(tenure.Attempt, rejected, name));
        if (hadLocalHolder || HasUnreportedHolder(rejected, name))
            return true;
        if (Scenario.HasFaults && rejected.Request.Wait != TimeSpan.Zero)
            return false;

        return run.Checks.Attempts.Exists(other =>
        {
            var completedEarlier = other.CompletedAt < since;
            var wasCanceledEarlier = other.CompletedAt <= rejected.StartedAt && other.Cancellation.IsCancellationRequested;
            return IsCompetitor(other, rejected, name) && !completedEarlier && !wasCanceledEarlier;
        });
    }

    // The reply that grants the lock to one caller also rejects the overdue callers behind it, and they can continue first.
    private bool HasUnreportedHolder(Attempt rejected, string name)
    {
        var leases = rejected.Process.Host.Wheel.GetEntries().OfType<LockEntry>().Select(entry => entry.Lease);
        var wasJustGranted = leases.Any(lease => lease?.Name.Value == name && lease.GrantedAt == run.Now);
        return wasJustGranted && run.Checks.OpenAttempts.Exists(other => IsCompetitor(other, rejected, name));
    }

    // An AllOf caller holds the first locks while it waits for a later one, and has no lease yet. It detects a loss within one TTL.
    private bool WasHeldByLocalMultiLock(Attempt rejected, string name, TimeSpan since)
    {
        if (!run.Checks.OpenAttempts.Exists(other => other.Request.Names.Length > 1 && IsCompetitor(other, rejected, name)))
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

        // A previous attempt of the same worker competes too, unless it was canceled or the rejected attempt is an upgrade.
        return other != rejected && rejected.Request.Upgraded is null && !other.Cancellation.IsCancellationRequested;
    }

    // After a fault, or if its calls are reordered, a process can conflict with an ID that it has abandoned.
    private bool CanCauseConflict(string id, Attempt rejected)
    {
        var mayHaveAbandonedId = Scenario.HasFaults || !Scenario.KeepsOrder || !Scenario.HasCachedScripts;
        return run.GetProcess(id) != rejected.Process || LeaseIdText.IsReleased(id) || mayHaveAbandonedId;
    }
}
