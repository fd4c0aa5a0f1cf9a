using RedisLocking.Simulation.Tests.World;
using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>
/// Checks that every wait completes in time, including releases and provider shutdown, and that adjacent waiters in a process are served in order.
/// </summary>
internal sealed class WaitChecker(Run run)
{
    // Each call in a chain can be late by up to 6 ms for the timing wheel, plus a grace period of 20 ms.
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(30);

    private readonly List<Tenure> _releasing = [];
    private readonly List<(Attempt Earlier, Attempt Later)> _overtaken = [];
    private readonly TimeSpan _maxCallTime = run.Scenario.OperationDeadline + Slack;

    public void OnReleasing(Tenure tenure) => _releasing.Add(tenure);

    public void Check()
    {
        foreach (var attempt in run.Checks.OpenAttempts)
        {
            if (!attempt.Process.HasExited)
                CheckAttempt(attempt);
        }

        CheckOrder();
        CheckReleases();
        CheckShutdown();
    }

    private void CheckOrder()
    {
        // Callers that are served in the same step can continue in any order, so this is checked only after the step.
        foreach (var (earlier, later) in _overtaken)
        {
            if (earlier.CompletedAt is null)
                throw new InvariantViolationException($"waiters are served in order: {later.Worker.Name} has overtaken {earlier.Worker.Name}");
        }

        _overtaken.Clear();
    }

    private void CheckReleases()
    {
        // Allow time for two calls, because a release that passes the lock might need an extension first.
        _releasing.RemoveAll(static tenure => tenure.ReleaseCompletedAt is not null || tenure.Process.HasExited);
        foreach (var tenure in _releasing)
        {
            if (tenure.Process.RunningTime > tenure.RunningTimeAtRelease + (2 * _maxCallTime))
                throw new InvariantViolationException($"every wait completes: the release of {tenure.Attempt.Worker.Name} is still pending");
        }
    }

    // Only the first process closes its provider.
    private void CheckShutdown()
    {
        // Allow time for the releases, one second for the sweeps, and time to unsubscribe.
        var maxCloseTime = (2 * _maxCallTime) + TimeSpan.FromSeconds(1);
        if (run.Processes[0] is { HasExited: false } closing && closing.RunningTime > closing.ClosingSince + maxCloseTime)
            throw new InvariantViolationException($"every wait completes: {closing.Name} is still closing its provider");
    }

    // Compare only adjacent waiters with the same request, because the calls of other waiters can be reordered.
    public void OnGranted(Attempt granted)
    {
        if (run.Scenario.LocalPassBudget == TimeSpan.Zero || granted.Request.Wait == TimeSpan.Zero || MayAwaitCleanup(granted))
            return;
        if (granted.Request.Reads && run.Scenario.HasAllOf)
            return; // A part of AllOf can be queued between two readers, and each reader then makes a separate call.
        var attempts = run.Checks.Attempts;
        for (var index = attempts.LastIndexOf(granted) - 1; index >= 0; index--)
        {
            var earlier = attempts[index];
            if (earlier.Process != granted.Process || earlier.Request.Wait == TimeSpan.Zero)
                continue;
            if (!earlier.Request.IsEquivalentTo(granted.Request))
                return;
            if (earlier.CompletedAt is null && !MayAwaitCleanup(earlier))
                _overtaken.Add((earlier, granted));
        }
    }

    // If a caller gets a conflict while its process has a background release or an abandoned call in flight, it waits for those calls and then
    // tries once more without a wait.
    private bool MayAwaitCleanup(Attempt attempt) => run.Scenario.ReleasesInBackground || attempt.FollowsAbandonedCall;

    private void CheckAttempt(Attempt attempt)
    {
        var request = attempt.Request;
        var name = attempt.Worker.Name;

        // AllOf and upgrades first wait for a pending call, or release what they have acquired.
        var isSimple = request is { Names.Length: 1, Upgraded: null };
        var mayAwaitCleanup = MayAwaitCleanup(attempt);
        var isInterruptedByClose = attempt.Process.ClosingSince is not null && !mayAwaitCleanup;
        if (isSimple && (attempt.Cancellation.IsCancellationRequested || isInterruptedByClose))
            throw new InvariantViolationException($"every wait completes: {name} is still waiting after a cancellation or shutdown");

        // A wait that expires during a call gets that call's result. The longest chain is an extension, a release, and an attempt. During an outage,
        // a caller without a wait gets the result of the next poll.
        var maxCalls = isSimple && !mayAwaitCleanup ? 3 : 7;
        var grace = (maxCalls * _maxCallTime) + WaitTimes.PollInterval + GetOverloadGrace(attempt);
        if (request.Wait >= TimeSpan.Zero && attempt.RunningTime > request.Wait + grace)
            throw new InvariantViolationException($"every wait completes: {name} is still waiting long after its timeout");
    }

    // Only an attribute waits out an overload, for at most MaxOutage for each lock. The attempt after a pending cleanup can wait again.
    private TimeSpan GetOverloadGrace(Attempt attempt)
    {
        if (!attempt.Request.IsFromAttribute)
            return TimeSpan.Zero;

        var acquisitionCount = attempt.Request.Names.Length + (MayAwaitCleanup(attempt) ? 1 : 0);
        var limit = acquisitionCount * run.Scenario.MaxOutage;
        var overloadTime = attempt.Process.Overload.GetOverlap(attempt.StartedAt, run.Now);
        return overloadTime < limit ? overloadTime : limit;
    }
}
