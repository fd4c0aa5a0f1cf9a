using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>
/// Checks the invariants of every scenario, except for the <see cref="Allowances"/>:
/// <list type="number">
/// <item>Alone, or while another request waits for the lock, its results and rows match plain EF Core. No lock outlasts its work.</item>
/// <item>Nothing is rejected unless a newer holder has recorded its token, or its snapshot has missed the commit of an earlier holder.</item>
/// <item>A write is committed after a newer holder's read only if a warning explains the gap. The scenario can be either holder.</item>
/// </list>
/// </summary>
internal sealed class ScenarioRules(ScenarioRunner runner)
{
    /// <summary>Gets the number of scenarios that were skipped because they also fail in the database with plain EF Core.</summary>
    public int Invalid { get; private set; }

    /// <summary>Gets the number of waiters that have run.</summary>
    public int Waiters { get; private set; }

    /// <summary>Gets the number of scenarios that have failed because a later holder had read.</summary>
    public int Rejections { get; private set; }

    /// <summary>Gets the number of previous holders that a read of the scenario has stopped.</summary>
    public int StoppedHolders { get; private set; }

    /// <summary>Gets the number of gaps that a warning has explained.</summary>
    public int ExplainedGaps { get; private set; }

    /// <summary>
    /// Checks the scenario alone, and with the visits that the seed selects. A previous holder always visits after the first read in a tenant.
    /// </summary>
    public Task<Violation?> CheckAsync(Scenario scenario, int seed) => CheckAsync(scenario, visits => visits
        .GroupBy(visit => visit.Kind)
        .Where(kind => kind.Key != (seed % 2 == 0 ? VisitKind.LaterHolderAfterLoss : VisitKind.LossWithoutOtherHolder))
        .Select(kind => kind.ElementAt(seed / 2 % kind.Count()))
        .Union(visits.Where(visit => visit is { Kind: VisitKind.EarlierHolder, Place.Number: > 0 }).Take(1))
        .OrderBy(visit => visit.Kind));

    /// <summary>Removes parts of a scenario for as long as it still violates the same rule at some moment.</summary>
    public async Task<Violation> ShrinkAsync(Violation violation)
    {
        foreach (var smaller in violation.Scenario.GetSmallerVariants())
        {
            var found = await CheckAsync(smaller, visits => visits.Where(visit => visit.Kind == violation.Visit));
            if (found is not null && found.Rule == violation.Rule)
                return await ShrinkAsync(found);
        }

        return violation;
    }

    private static bool ReportsLoss(Exception? failure) => Outcome.GetCauses(failure).Any(cause => cause is LockLostException);

    // See warning 122 in docs/fencing/ef-core-details.md. Without the failure, the earlier holder's update would be lost.
    private static bool IsRejectedForMissedCommit(ScenarioRun visited, ScenarioRun plain)
    {
        var hasEarlierHolderCommitted = visited.Visitor is { Visit.Kind: VisitKind.EarlierHolder, HasRun: true };
        var failure = visited.FindFirstDifference(plain)?.Actual?.Failure;
        return hasEarlierHolderCommitted && Outcome.GetCauses(failure).Any(cause => cause is DbException { SqlState: "40001" });
    }

    // A visitor needs the tables to exist from the beginning.
    private static bool CanVisit(Scenario scenario, Visit visit) => !scenario.Has(Setup.TenantIsEmpty) || visit.Place.Number == 0;

    private async Task<Violation?> CheckAsync(Scenario scenario, Func<Visit[], IEnumerable<Visit>> choose)
    {
        var plain = await runner.RunAsync(scenario, hasFencing: false);
        if (plain.Results.Find(result => Outcome.GetCauses(result.Failure).Any(cause => cause is DbException)) is { } invalid)
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"Left out, because plain EF Core fails:\n{scenario}{invalid}");
            Invalid++;
            return null;
        }

        var alone = await runner.RunAsync(scenario, hasFencing: true);
        if (alone.Compare(plain) is { } difference)
            return new Violation(scenario, Visit: null, "Alone, it differs from plain EF Core.", difference);
        if (alone.LateRelease is { } lateRelease)
            return new Violation(scenario, Visit: null, "Alone, a lock outlasts its work.", lateRelease);

        foreach (var visit in choose([.. alone.PossibleVisits.Distinct().Where(visit => CanVisit(scenario, visit))]))
        {
            var visited = await runner.RunAsync(scenario, hasFencing: true, visit);
            var brokenRule = await FindBrokenRuleAsync(scenario, visited, plain);
            if (brokenRule is var (rule, evidence))
                return new Violation(scenario, visit.Kind, rule, $"{visited.Visitor!.Moment}\n{evidence}");
        }

        return null;
    }

    private async Task<(string Rule, string Evidence)?> FindBrokenRuleAsync(Scenario scenario, ScenarioRun visited, ScenarioRun plain)
    {
        var visitor = visited.Visitor!;
        var kind = visitor.Visit.Kind;
        if (visitor.Failure is not null || (kind == VisitKind.Waiter && !visitor.HasRun))
            return ("The other request has failed.", Outcome.Describe(visitor.Failure));
        if (visited.LeftHeld.Count > 0)
            return ("It leaves a lock held.", string.Join(", ", visited.LeftHeld));

        if (kind == VisitKind.Waiter)
            Waiters++;
        if (kind == VisitKind.EarlierHolder && !visitor.HasRun)
            StoppedHolders++;
        if (visited.Compare(plain) is { } difference && !IsRejectedForMissedCommit(visited, plain))
        {
            if (visited.FindFirstDifference(plain)?.Actual is not { } first || !ReportsLoss(first.Failure))
                return ("It differs from plain EF Core without a LockLostException.", difference);
            var hasLaterHolderRun = (kind is VisitKind.LaterHolder or VisitKind.LaterHolderAfterLoss) && visitor.HasRun;
            var isLeaseLost = kind is VisitKind.LossWithoutOtherHolder or VisitKind.LaterHolderAfterLoss;
            if (hasLaterHolderRun)
                Rejections++;
            else if (!isLeaseLost || !Allowances.MayRejectLostLease(scenario, first))
                return (kind == VisitKind.Waiter ? "It is rejected while a waiter runs." : "It is rejected although no newer token is recorded.", difference);
        }

        return await FindSilentGapAsync(scenario, visited);
    }

    private async Task<(string Rule, string Evidence)?> FindSilentGapAsync(Scenario scenario, ScenarioRun visited)
    {
        var visit = visited.Visitor!.Visit;
        var gaps = visited.Visitor.FindInterleavedRequests(visited).Where(gap => !Allowances.NeedsNoWarning(gap.Acquisition, visited, scenario));
        foreach (var (acquisition, evidence) in gaps)
        {
            var warnings = await runner.CollectWarningsAsync(scenario, visit);
            if (warnings.Any(warning => Allowances.ExplainsGap(warning, visit.Kind, acquisition, scenario)))
            {
                ExplainedGaps++;
                continue;
            }

            var rule = visit.Kind == VisitKind.EarlierHolder
                ? "An earlier holder has committed between its read and its write, and no warning explains the gap."
                : "It has committed after a later holder's read, and no warning explains the gap.";
            return (rule, $"{evidence}\nwarnings: {string.Join(", ", warnings)}");
        }

        return null;
    }
}

/// <summary>Represents a scenario that violates a rule, either alone or with one kind of visit.</summary>
internal sealed record Violation(Scenario Scenario, VisitKind? Visit, string Rule, string Evidence)
{
    public override string ToString() => $"{Rule}\n{Scenario}{Evidence}\n";
}
