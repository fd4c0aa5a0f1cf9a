using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>Checks that a lock passes within a process only shortly after Redis confirmed it, and only for one turn if another process is waiting.</summary>
internal sealed class TurnChecker(Run run)
{
    // The first and the most recent tenure of each lock entry. A pass gives the same entry to the next caller.
    private readonly Dictionary<LockEntry, (Tenure First, Tenure Last)> _entries = [];

    private Scenario Scenario => run.Scenario;

    public void OnGranted(Tenure granted)
    {
        // A part of AllOf might have been acquired long before, and an upgrade or downgrade continues an existing lease.
        if (Scenario.HasAllOf || Scenario.HasModeChanges || granted.Parts is not [var lease])
            return;
        if (!_entries.TryGetValue(lease.Entry, out var tenures))
        {
            _entries[lease.Entry] = (granted, granted);
            return;
        }

        _entries[lease.Entry] = (tenures.First, granted);
        if (tenures.Last.ReleaseStartedAt is not { } passedAt)
            return;
        if (!granted.Process.CompletedCalls.Exists(call => Confirms(granted.Process, call, lease.Entry, passedAt)))
        {
            throw new InvariantViolationException(
                $"a lock is passed only after a recent confirmation: {granted.Attempt.Worker.Name} received an unconfirmed lock");
        }

        var maxTurn = TimeSpan.FromTicks(Math.Max(Scenario.LocalPassBudget.Ticks, Scenario.MaxTurn.Ticks));
        if (GetTurnStart(tenures.First, lease) + maxTurn < passedAt)
            throw new InvariantViolationException($"a turn ends if another process is waiting: {granted.Attempt.Worker.Name} received the lock after the turn");
    }

    // A reply confirms only the entries that its request refers to, as of the time the request was sent.
    private bool Confirms(Process process, CompletedCall completed, LockEntry entry, TimeSpan releasedAt)
    {
        var isRecent = completed.SentAt + BudgetLimit.GetForRun(Scenario) >= releasedAt;
        if (!isRecent || !completed.Call.RefersTo(entry.Id))
            return false;
        if (completed.SentAt + BudgetLimit.GetForConfirmation(Scenario, process, completed, entry) < releasedAt)
            return false;

        var isInRedis = HolderChecker.GetExpiration(run, entry.Keys.Lock, entry.Id) is not null;
        var ranAfterLoss = !isInRedis && completed.RanAt > run.History.GetLossTime(entry);
        return !ranAfterLoss;
    }

    // A turn starts with the acquisition, and restarts with each reply that Redis sent before the other process arrived.
    // Returns null if no other process is waiting, or if that can't be determined because of data loss or because a quorum has no queue.
    private TimeSpan? GetTurnStart(Tenure first, RedisLease lease)
    {
        if (Scenario.IsQuorum || Scenario.LosesData)
            return null;
        if (run.History.GetOtherWaiterSince(lease.Entry.Keys.Lock, first.Process) is not { } since)
            return null;

        return first.Process.CompletedCalls
            .Where(call => call.RanAt <= since)
            .Select(call => call.ArrivedAt)
            .Append(first.StartedAt)
            .Max();
    }
}
