using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Checks the invariants of every handler, alone and with a second holder.</summary>
internal sealed class Rules(Runner runner)
{
    /// <summary>
    /// Gets the number of <c>[Fenced]</c> handlers that have committed. An implementation that rejects everything would otherwise pass the rules.
    /// </summary>
    public int FencedCommits { get; private set; }

    /// <summary>Gets the number of paused holders that have failed because a second holder had read.</summary>
    public int Rejections { get; private set; }

    /// <summary>Returns the first rule that the handler violates, or null.</summary>
    /// <param name="plain">The run of the handler with plain EF Core.</param>
    /// <param name="handler">The handler.</param>
    /// <param name="fencing">The kind of fence to check.</param>
    /// <param name="seed">Selects the pause point. If null, every point is tried.</param>
    public async Task<Finding?> CheckAsync(Run plain, Handler handler, Fencing fencing, int? seed)
    {
        var alone = await runner.RunAsync(handler, new ExecutionMode(fencing));
        if (fencing == Fencing.OwnTransactions && FailsByOldSnapshot(alone))
            return null;

        var difference = await FindDifferenceAsync(alone, plain, handler, fencing);
        if (difference is not null)
            return new Finding(handler, fencing, "Alone, it differs from plain EF Core.", difference);
        if (alone.HeldLocks.Count > 0)
            return new Finding(handler, fencing, "Alone, it leaves a lock held.", string.Join(", ", alone.HeldLocks));

        if (fencing == Fencing.FencedAttribute && alone.Request is { OuterLocks: > 0, FencedFailure: null })
            FencedCommits++;

        var pausePointCount = alone.Request.Pause.PausePoints;
        var pausePoints = Enumerable.Range(0, pausePointCount);
        if (seed is { } chosen)
            pausePoints = pausePoints.Where(point => point == chosen % pausePointCount);

        foreach (var pausePoint in pausePoints)
        {
            var finding = await CheckPausedAsync(alone, handler, fencing, pausePoint);
            if (finding is not null)
                return finding;
        }

        return null;
    }

    // A snapshot that is older than the second holder fails with SQLSTATE 40001. See "Isolation levels" in docs/fencing/fencing-tokens.md.
    private static bool ReportsLoss(Exception? failure) =>
        failure is LockLostException || Outcome.GetCauses(failure).Any(cause => cause is DbException { SqlState: "40001" });

    // A snapshot also fails if the request's own second context has recorded the token since. If that context has locked the row, the failure is a timeout.
    private static bool FailsByOldSnapshot(Run alone)
    {
        var usesSnapshot = alone.Outcomes.Exists(outcome => outcome.Step.Operation == Blocks.RepeatableRead);
        return usesSnapshot && alone.Outcomes
            .SkipWhile(outcome => outcome.Step.Operation != Reads.InSecondContext)
            .SelectMany(outcome => Outcome.GetCauses(outcome.Failure))
            .Any(cause => cause is DbException { SqlState: "40001" or "55P03" });
    }

    private async Task<string?> FindDifferenceAsync(Run alone, Run plain, Handler handler, Fencing fencing)
    {
        if (fencing == Fencing.FencedAttribute)
            return await AllowedDifferences.FindUnexpectedAsync(runner, handler, alone, plain);
        if (alone.Compare(plain) is null)
            return null;

        var expected = await runner.RunAsync(handler, new DetectChangesAfterLockMode());
        return alone.Compare(expected);
    }

    private async Task<Finding?> CheckPausedAsync(Run alone, Handler handler, Fencing fencing, int pausePoint)
    {
        var paused = await runner.RunAsync(handler, new ExecutionMode(fencing), pausePoint);
        var moment = paused.Request.Pause.Moment;
        if (paused.Request.Pause.Violation is { } violation)
            return new Finding(handler, fencing, "The second holder has not seen the last write of the first.", $"{moment}\n{violation}");
        if (paused.HeldLocks.Count > 0)
            return new Finding(handler, fencing, "Paused, it leaves a lock held.", $"{moment}\n{string.Join(", ", paused.HeldLocks)}");

        var failures = paused.Outcomes.Select(outcome => outcome.Failure).Append(paused.Request.FencedFailure);
        if (failures.Any(ReportsLoss))
            Rejections++;
        else if (paused.Compare(alone) is { } difference)
            return new Finding(handler, fencing, "Paused, it differs from its run alone without a LockLostException.", $"{moment}\n{difference}");
        return null;
    }
}
