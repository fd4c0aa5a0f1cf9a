using System.Globalization;
using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>Checks that fencing tokens only increase, and that the counter stays close to the clock, which replaces it after data loss.</summary>
internal sealed class FencingTokenChecker(Run run)
{
    // In microseconds: the lead that Scripting/token.lua allows, plus one for each lock in a call.
    private const long MaxLead = 2500 + 64;

    private readonly HashSet<(string Name, long Token)> _issued = [];
    private readonly Dictionary<string, (long Overall, long Exclusive)> _lastTokens = [];

    // Some runs start with a counter that is far ahead of the clock. Their lead isn't checked.
    private readonly bool _startedBehindClock = !run.Scenario.IsQuorum && GetCounterLead(run.Servers[0]) < 0;
    private int _checkedVersion;

    /// <summary>Returns the greatest token that any worker has received for the lock.</summary>
    public long GetLastToken(string name) => _lastTokens.GetValueOrDefault(name).Overall;

    public void Check()
    {
        if (!_startedBehindClock || _checkedVersion == run.History.Version)
            return;
        _checkedVersion = run.History.Version;
        var lead = GetCounterLead(run.Servers[0]);
        if (lead > MaxLead)
            throw new InvariantViolationException($"fencing tokens follow the clock: the counter is {lead} microseconds ahead");
    }

    public void OnGranted(Tenure tenure)
    {
        foreach (var (part, lastTokenAtRequest) in tenure.Parts.Zip(tenure.Attempt.LastTokensAtStart))
        {
            var name = part.Name.Value;
            var token = part.FencingToken.Value;
            var isShared = tenure.IsReadLease(part);
            var (lastOverall, lastExclusive) = _lastTokens.GetValueOrDefault(name);
            if (!_issued.Add((name, token)))
                throw new InvariantViolationException($"fencing tokens increase: {tenure.Attempt.Worker.Name} got {token}, which was already issued");

            // Overlapping acquisitions by readers or of a semaphore have no defined order.
            var minToken = lastOverall;
            if (name == Request.MainLock && run.Scenario.Permits > 1)
                minToken = lastTokenAtRequest;
            else if (isShared)
                minToken = Math.Max(lastTokenAtRequest, lastExclusive);

            if (token < minToken && !MayBeUnawareOfLoss(part.Entry) && !part.Entry.IsInvalid)
                throw new InvariantViolationException($"fencing tokens increase: {tenure.Attempt.Worker.Name} got {token} after {minToken}");

            var nextExclusive = isShared ? lastExclusive : Math.Max(lastExclusive, token);
            _lastTokens[name] = (Math.Max(lastOverall, token), nextExclusive);
        }
    }

    // Redis can lose a lock while the reply that grants it is in flight. After a loss, the process can also pass the lock to another
    // lease, but only within LocalPassBudget.
    private bool MayBeUnawareOfLoss(LockEntry entry)
    {
        if (run.History.GetLossTime(entry) is not { } lostAt)
            return false;

        var previous = run.Checks.Tenures.FindLast(tenure => tenure.ReleaseStartedAt is not null && tenure.Parts.Any(part => part.Entry == entry));
        return previous is null || previous.ReleaseStartedAt <= lostAt + BudgetLimit.GetForRun(run.Scenario);
    }

    private static long GetCounterLead(Server server) =>
        long.Parse(server.Keys[Server.TokenCounterKey]?.Text ?? "0", CultureInfo.InvariantCulture) - server.Microseconds;
}
