using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>A lock passes on inside a process only shortly after an answer of Redis, and only for one turn if another process waits.</summary>
internal sealed class Turns(Run run)
{
    private readonly Dictionary<Hold, (Tenure First, Tenure Last)> _holds = [];

    private Scenario Scenario => run.Scenario;

    public void OnGranted(Tenure granted)
    {
        // A part of AllOf may have been granted long before, and an exchange goes on with a lease that was there.
        if (Scenario.HasAllOf || Scenario.HasExchanges || granted.Parts is not [var lease])
            return;
        if (!_holds.TryGetValue(lease.Hold, out var earlier))
        {
            _holds[lease.Hold] = (granted, granted);
            return;
        }

        _holds[lease.Hold] = (earlier.First, granted);
        if (earlier.Last.ReleasedAt is not { } passed)
            return;
        if (!granted.Process.Answers.Exists(answer => answer.ArrivedAt + Scenario.LocalPassBudget >= passed))
            throw new BrokenPromiseException($"a lock passes on only after an answer: {granted.Attempt.Worker.Name} got it without one");
        if (TurnBegan(earlier.First, lease) + TimeSpan.FromTicks(Math.Max(Scenario.LocalPassBudget.Ticks, Scenario.MaxTurn.Ticks)) < passed)
            throw new BrokenPromiseException($"a turn ends: {granted.Attempt.Worker.Name} got the lock after it, while another process waited");
    }

    // The turn begins with the grant, and again with each answer that Redis gave before the other process came. A quorum has no queue.
    private TimeSpan? TurnBegan(Tenure first, RedisLease lease) =>
        !Scenario.IsQuorum && !Scenario.LosesData && run.History.OthersWaitSince(lease.Hold.Keys.Lock, first.Process) is { } since
            ? first.Process.Answers.Where(answer => answer.RanAt <= since).Select(answer => answer.ArrivedAt).Append(first.Began).Max()
            : null;
}
