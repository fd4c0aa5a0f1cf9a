using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>Checks that the leases whose releases return true never exceeded the capacity of their lock, apart from the documented exceptions.</summary>
internal sealed class ReleaseChecker(Run run)
{
    private readonly List<Overlap> _overlaps = [];

    /// <summary>Records that more workers are between their acquisition and their release than the lock admits.</summary>
    /// <param name="holders">The workers' leases. The last one was just acquired.</param>
    /// <param name="permits">The number of holders that the lock admits.</param>
    public void OnOverlap(List<(Tenure Tenure, RedisLease Part)> holders, int permits)
    {
        if (permits > 1)
        {
            _overlaps.Add(new Overlap(holders, permits));
            return;
        }

        // Of two exclusive holders, the one with the smaller token has lost the lock, even if it received its lease later.
        var newest = holders[^1];
        foreach (var other in holders.SkipLast(1))
        {
            var previous = other.Part.FencingToken < newest.Part.FencingToken ? other : newest;
            _overlaps.Add(new Overlap([previous], maxSuccesses: 0));
        }
    }

    /// <summary>Checks a release that returned true.</summary>
    public void OnSucceeded(Tenure tenure)
    {
        foreach (var overlap in _overlaps)
        {
            var part = overlap.Holders.Find(holder => holder.Tenure == tenure).Part;
            if (part is null || WasReleasedWithinBudgetOfLoss(tenure, part) || MayBeUnawareOfSecondHandoff(tenure, part))
                continue;

            overlap.Successes++;
            if (overlap.IsViolated)
            {
                throw new InvariantViolationException(
                    $"a release returns true only if no holder overlapped: {tenure.Attempt.Worker.Name} overlapped with another holder");
            }
        }
    }

    // A release that passes the lock within the process relies on a confirmation that is up to LocalPassBudget old.
    private bool WasReleasedWithinBudgetOfLoss(Tenure tenure, RedisLease part) =>
        run.History.GetLossTime(part.Entry) is { } lostAt && tenure.ReleaseStartedAt <= lostAt + BudgetLimit.GetForRun(run.Scenario);

    // A promoted replica can hand the lock to the same ID again. Until the message of that handoff arrives, a release can return true.
    private bool MayBeUnawareOfSecondHandoff(Tenure tenure, RedisLease part)
    {
        if (!run.History.WasQueuedAgain(part.Entry.Id))
            return false;

        var wasNotified = tenure.Process.Messages.Exists(message => message.ArrivedAt < tenure.ReleaseStartedAt && IsLaterHandoff(message.Text, part.Entry));
        return !wasNotified;
    }

    // A handoff message has five fields. The second is the fencing token, and the fourth is the lease ID.
    private static bool IsLaterHandoff(string message, LockEntry entry) =>
        message.Split(' ') is ["v1", var token, _, var id, _] && id == entry.Id && long.Parse(token) > entry.Tokens.First;

    /// <summary>Represents overlapping leases, of which at most <paramref name="maxSuccesses"/> are allowed to return true from their release.</summary>
    private sealed class Overlap(List<(Tenure Tenure, RedisLease Part)> holders, int maxSuccesses)
    {
        public List<(Tenure Tenure, RedisLease Part)> Holders => holders;

        public int Successes { get; set; }

        public bool IsViolated => Successes > maxSuccesses;
    }
}
