using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>Checks that an attribute doesn't reject a request only because its process is overloaded, which it would survive without the attribute.</summary>
internal sealed class OverloadChecker(Run run)
{
    private Scenario Scenario => run.Scenario;

    public void OnUnavailable(Attempt attempt, LockUnavailableException failure)
    {
        // A shorter TTL can elapse before a reply is late enough to count as an overload.
        if (MustOutlastOverload(attempt) && Scenario.Ttl > Scenario.OperationDeadline)
            throw new InvariantViolationException($"an overload is not an outage: {attempt.Worker.Name} got '{failure.Message}'");
    }

    public void OnConflict(Attempt rejected)
    {
        var hadCompetitor = run.Checks.Attempts.Exists(other => other != rejected && other.Request.Names.Intersect(rejected.Request.Names).Any());
        if (MustOutlastOverload(rejected) && !hadCompetitor)
            throw new InvariantViolationException($"a request never conflicts with its own lost attempt: {rejected.Worker.Name} got a conflict");
    }

    private bool MustOutlastOverload(Attempt attempt) =>
        attempt.Request.IsFromAttribute && Scenario is { HasOnlyOverloads: true, IsQuorum: false } && Scenario.MaxOutage > Overload.MaxDuration;
}
