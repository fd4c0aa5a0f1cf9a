using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>
/// Checks the invariants of every scenario, except for the <see cref="Allowances"/>:
/// <list type="number">
/// <item>Without contention, or while another request waits for the lock, its results and rows match plain EF Core. No lock outlasts its work.</item>
/// <item>Nothing is rejected unless a newer holder has recorded its token, or its snapshot has missed the commit of a previous holder.</item>
/// <item>A write is committed after a newer holder's read only if a warning explains the gap. The scenario can be either holder.</item>
/// </list>
/// </summary>
/// <remarks>A <i>visit</i> is a competing request or a lease loss at one moment. A <i>gap</i> lets another holder run between a read and its write.</remarks>
internal sealed class ScenarioRules(ScenarioRunner runner)
{
    /// <summary>Gets the number of scenarios that were skipped because they also fail in the database with plain EF Core.</summary>
    public int SkippedScenarios { get; private set; }

    /// <summary>Gets the number of waiters that have run.</summary>
    public int Waiters { get; private set; }

    /// <summary>Gets the number of scenario runs that have failed because a newer holder had read.</summary>
    public int Rejections { get; private set; }

    /// <summary>Gets the number of previous holders that a read of the scenario has stopped.</summary>
    public int StoppedHolders { get; private set; }

    /// <summary>Gets the number of gaps that a warning has explained.</summary>
    public int ExplainedGaps { get; private set; }

    /// <summary>Checks the scenario without contention, and with the visits that the seed selects.</summary>
    public Task<Violation?> CheckAsync(Scenario scenario, int seed) => CheckAsync(scenario, visits => SelectVisits(visits, seed));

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

    // Selects one visit of each kind that the seed doesn't omit, and always a previous holder's visit after the first read in a tenant.
    private static IEnumerable<Visit> SelectVisits(Visit[] visits, int seed)
    {
        // The lowest bit of the seed omits one of the two kinds that lose the lease. The other bits select a visit within each kind.
        var omittedKind = seed % 2 == 0 ? VisitKind.LaterHolderAfterLoss : VisitKind.LossWithoutOtherHolder;
        var onePerKind = visits
            .Where(visit => visit.Kind != omittedKind)
            .GroupBy(visit => visit.Kind)
            .Select(group => group.ElementAt(seed / 2 % group.Count()));
        var firstInTenant = visits.Where(visit => visit is { Kind: VisitKind.EarlierHolder, Target.Number: > 0 }).Take(1);
        return onePerKind.Union(firstInTenant).OrderBy(visit => visit.Kind);
    }

    private static bool ReportsLoss(Exception? failure) => Outcome.GetCauses(failure).Any(cause => cause is LockLostException);

    private static bool HasDatabaseError(Result result) => Outcome.GetCauses(result.Failure).Any(cause => cause is DbException);

    // See warning 122 in docs/fencing/ef-core-details.md. Without the failure, the previous holder's update would be lost.
    private static bool IsRejectedForMissedCommit(ScenarioRun visitedRun, ScenarioRun baselineRun)
    {
        var hasPreviousHolderCommitted = visitedRun.Visitor is { Visit.Kind: VisitKind.EarlierHolder, HasRun: true };
        var failure = visitedRun.FindFirstDifference(baselineRun)?.Actual?.Failure;
        return hasPreviousHolderCommitted && Outcome.HasSqlState(failure, SqlStates.SerializationFailure);
    }

    // A visitor needs the tables to exist from the beginning.
    private static bool CanVisit(Scenario scenario, Visit visit) => !scenario.Has(Setup.TenantIsEmpty) || visit.Target.Number == 0;

    private async Task<Violation?> CheckAsync(Scenario scenario, Func<Visit[], IEnumerable<Visit>> selectVisits)
    {
        var baselineRun = await runner.RunAsync(scenario, hasFencing: false);
        if (baselineRun.Results.Find(HasDatabaseError) is { } failedResult)
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"Skipped, because the scenario also fails with plain EF Core:\n{scenario}{failedResult}");
            SkippedScenarios++;
            return null;
        }

        var uncontendedRun = await runner.RunAsync(scenario, hasFencing: true);
        if (Allowances.IsRejectedForOuterTransaction(scenario, uncontendedRun.FindFirstDifference(baselineRun)?.Actual))
            return null;
        if (uncontendedRun.DescribeDifference(baselineRun) is { } difference)
            return new Violation(scenario, Visit: null, "Without contention, the scenario's result differs from plain EF Core.", difference);
        if (uncontendedRun.LateRelease is { } lateRelease)
            return new Violation(scenario, Visit: null, "Without contention, a lock is still held after its work has completed.", lateRelease);

        var possibleVisits = uncontendedRun.PossibleVisits.Distinct().Where(visit => CanVisit(scenario, visit)).ToArray();
        foreach (var visit in selectVisits(possibleVisits))
        {
            var visitedRun = await runner.RunAsync(scenario, hasFencing: true, visit);
            var brokenRule = await FindBrokenRuleAsync(scenario, visitedRun, baselineRun);
            if (brokenRule is not null)
                return new Violation(scenario, visit.Kind, brokenRule.Rule, $"{visitedRun.Visitor!.Moment}\n{brokenRule.Evidence}");
        }

        return null;
    }

    private async Task<BrokenRule?> FindBrokenRuleAsync(Scenario scenario, ScenarioRun visitedRun, ScenarioRun baselineRun)
    {
        var visitor = visitedRun.Visitor!;
        var kind = visitor.Visit.Kind;
        if (visitor.Failure is not null || (kind == VisitKind.Waiter && !visitor.HasRun))
            return new BrokenRule("The competing request failed or never ran.", Outcome.Describe(visitor.Failure));
        if (visitedRun.LocksHeldAfterRun.Count > 0)
            return new BrokenRule("A lock is still held after the scenario.", string.Join(", ", visitedRun.LocksHeldAfterRun));

        if (kind == VisitKind.Waiter)
            Waiters++;
        if (kind == VisitKind.EarlierHolder && !visitor.HasRun)
            StoppedHolders++;

        if (FindUnjustifiedDifference(scenario, visitedRun, baselineRun) is { } brokenRule)
            return brokenRule;

        return await FindSilentGapAsync(scenario, visitedRun);
    }

    // A visit may change the scenario's result only by causing a justified rejection.
    private BrokenRule? FindUnjustifiedDifference(Scenario scenario, ScenarioRun visitedRun, ScenarioRun baselineRun)
    {
        var difference = visitedRun.DescribeDifference(baselineRun);
        if (difference is null || IsRejectedForMissedCommit(visitedRun, baselineRun))
            return null;

        var differingResult = visitedRun.FindFirstDifference(baselineRun)?.Actual;
        if (differingResult is null || !ReportsLoss(differingResult.Failure))
            return new BrokenRule("The scenario's result differs from plain EF Core, but no LockLostException was thrown.", difference);

        var visitor = visitedRun.Visitor!;
        var kind = visitor.Visit.Kind;
        var isNewerHolder = kind is VisitKind.LaterHolder or VisitKind.LaterHolderAfterLoss
            || (kind == VisitKind.Waiter && Allowances.MayReleaseBeforeSave(scenario));
        if (isNewerHolder && visitor.HasRun)
        {
            Rejections++;
            return null;
        }

        var isLeaseLost = kind is VisitKind.LossWithoutOtherHolder or VisitKind.LaterHolderAfterLoss;
        if (isLeaseLost && Allowances.MayRejectLostLease(scenario, differingResult))
            return null;

        var rule = kind == VisitKind.Waiter
            ? "The scenario was rejected although the competing request waited for the lock."
            : "The scenario was rejected although no newer fencing token was recorded.";
        return new BrokenRule(rule, difference);
    }

    private async Task<BrokenRule?> FindSilentGapAsync(Scenario scenario, ScenarioRun visitedRun)
    {
        var visit = visitedRun.Visitor!.Visit;
        var gaps = visitedRun.Visitor.FindInterleavedRequests(visitedRun).Where(gap => !Allowances.NeedsNoWarning(gap.Acquisition, visitedRun, scenario));
        foreach (var (acquisition, evidence) in gaps)
        {
            var warnings = await runner.CollectWarningsAsync(scenario, visit);
            if (warnings.Any(warning => Allowances.ExplainsGap(warning, visit.Kind, acquisition, scenario)))
            {
                ExplainedGaps++;
                continue;
            }

            var rule = visit.Kind == VisitKind.EarlierHolder
                ? "A previous holder committed between the scenario's read and its write, and no warning explains the gap."
                : "The scenario committed after a newer holder's read, and no warning explains the gap.";
            return new BrokenRule(rule, $"{evidence}\nwarnings: {string.Join(", ", warnings)}");
        }

        return null;
    }

    private sealed record BrokenRule(string Rule, string Evidence);
}

/// <summary>Represents a scenario that violates a rule, either without contention or with one kind of visit.</summary>
internal sealed record Violation(Scenario Scenario, VisitKind? Visit, string Rule, string Evidence)
{
    public override string ToString() => $"{Rule}\n{Scenario}{Evidence}\n";
}
