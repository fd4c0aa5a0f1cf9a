using RedisLocking.Core.Locks;
using RedisLocking.Simulation.Tests.World;
using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>
/// Checks that a conflict is reported only if another caller held the lock, never for an outage, a hold-off, or an acquisition that no caller
/// received.
/// </summary>
internal sealed class Conflicts(Run run)
{
    private Scenario Scenario => run.Scenario;

    public void Check(Attempt refused)
    {
        var request = refused.Request;
        var name = refused.Worker.Name;

        // If two readers upgrade, the second is rejected immediately.
        var limit = request.Upgraded is null ? refused.Began + request.Wait : run.Now;
        if (request.Upgraded is null && (request.Wait < TimeSpan.Zero || run.Now < limit))
            throw new BrokenPromiseException($"a caller waits as long as it is willing to: {name} got a conflict before its timeout");

        // A waiter polls four times per second, or else when its wait expires. It can share a call that started before its own.
        var canFailImmediately = request.Wait == TimeSpan.Zero || request.Upgraded is not null;
        var lastAttempt = canFailImmediately ? refused.Began : limit - WaitTimes.AskEvery;
        var answered = lastAttempt - (6 * Scenario.Latency) - TimeSpan.FromMilliseconds(6);
        var since = answered - (Scenario.HasFaults ? refused.Process.Paused + (2 * Scenario.OperationDeadline) : TimeSpan.Zero);
        if (request.Names.Any(one => HadLocalRival(refused, one, Scenario.HasFaults ? since : refused.Began)))
            return;
        if (request.Names.Any(one => HadLocalPart(refused, one, since)))
            return;
        if (!refused.Process.CompletedCalls.Exists(call => call.ArrivedAt >= since))
            throw new BrokenPromiseException(
                $"an outage is never a conflict: {name} got a conflict, and Redis has not replied since {since.TotalMilliseconds:0} ms");
        if (!request.Names.Any(one => run.History.IdsSince(one, since, WaitersRefuse(one)).Any(id => MayRefuse(id, refused))))
            throw new BrokenPromiseException(
                $"a conflict has a holder: {name} got a conflict, and no other caller has had the lock since {since.TotalMilliseconds:0} ms");
    }

    // A new caller doesn't overtake the waiters for a permit. During a hold-off, however, waiters can be queued for a free lock.
    private bool WaitersRefuse(string name) => name == Request.Main && Scenario.Permits is not null && !(Scenario.HoldOff is not null && Scenario.LosesData);

    // A caller that doesn't wait also gets a conflict while its own process is waiting for the lock.
    private bool HadLocalRival(Attempt refused, string name, TimeSpan since)
    {
        var hadLocalHolder = run.Referee.Tenures.Exists(tenure => IsRival(tenure.Attempt, refused, name) && !(tenure.EndedAt < since));
        if (hadLocalHolder)
            return true;
        if (Scenario.HasFaults && refused.Request.Wait != TimeSpan.Zero)
            return false;

        return run.Referee.Attempts.Exists(other =>
        {
            var completedEarlier = other.EndedAt < since;
            var wasCanceledEarlier = other.EndedAt <= refused.Began && other.Cancellation.IsCancellationRequested;
            return IsRival(other, refused, name) && !completedEarlier && !wasCanceledEarlier;
        });
    }

    // An AllOf caller holds the first locks while it waits for a later one, and has no lease yet. It detects a loss within one TTL.
    private bool HadLocalPart(Attempt refused, string name, TimeSpan since) =>
        run.Referee.OpenAttempts.Exists(other => other.Request.Names.Length > 1 && IsRival(other, refused, name))
        && run.History.IdsSince(name, Scenario.LosesData ? since - Scenario.Ttl : since, withWaiters: false).Any(id => run.ProcessOf(id) == refused.Process);

    private static bool IsRival(Attempt other, Attempt refused, string name) =>
        other.Process == refused.Process && other.Request.Names.Contains(name)
            && (other.Worker != refused.Worker || (other != refused && refused.Request.Upgraded is null && !other.Cancellation.IsCancellationRequested));

    // After a fault, or if its calls are reordered, a process can conflict with an ID that it has abandoned.
    private bool MayRefuse(string id, Attempt refused) =>
        run.ProcessOf(id) != refused.Process || LeaseIdText.IsReleased(id) || Scenario.HasFaults || !Scenario.KeepsOrder || !Scenario.KnowsScripts;
}
