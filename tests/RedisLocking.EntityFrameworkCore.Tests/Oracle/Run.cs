using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Represents what a request has observed and what it has left behind.</summary>
/// <param name="Request">The request, whose scope is disposed.</param>
/// <param name="Failure">The exception that terminated the request, if any.</param>
/// <param name="Rows">The committed rows after it.</param>
/// <param name="HeldLocks">The locks that it has not released.</param>
internal sealed record Run(Request Request, Exception? Failure, string Rows, IReadOnlyList<LockName> HeldLocks)
{
    public List<Outcome> Outcomes => Request.Outcomes;

    /// <summary>Describes the first difference in the outcomes or the rows. Returns null if there is none.</summary>
    /// <param name="expected">The run to compare with.</param>
    /// <param name="mayDiffer">Selects the steps whose values aren't compared. Their exceptions still are.</param>
    public string? DescribeDifference(Run expected, Func<Step, bool>? mayDiffer = null)
    {
        foreach (var (actualOutcome, expectedOutcome) in Outcomes.Zip(expected.Outcomes))
        {
            var comparesValues = mayDiffer is null || !mayDiffer(actualOutcome.Step);
            if (!actualOutcome.Matches(expectedOutcome, comparesValues))
                return $"expected: {expectedOutcome}\nactual:   {actualOutcome}";
        }

        if (Outcomes.Count != expected.Outcomes.Count)
            return $"The request ran {Outcomes.Count} steps instead of {expected.Outcomes.Count}: {Outcome.Describe(Failure)}";
        return DescribeRowDifference(expected.Rows, Rows);
    }

    public static string? DescribeRowDifference(string expected, string actual) =>
        expected == actual ? null : $"expected rows: {expected}\nactual rows:   {actual}";
}

/// <summary>Represents the result of a step. A block completes after its body.</summary>
internal sealed record Outcome(Step Step, string? Value, Exception? Failure)
{
    /// <summary>Gets the IDs of the items that a run with <c>[Fenced]</c> tracked before the step.</summary>
    public int[] TrackedItemIds { get; init; } = [];

    public static IEnumerable<Exception> GetCauses(Exception? failure)
    {
        for (; failure is not null; failure = failure.InnerException)
            yield return failure;
    }

    public static bool HasSqlState(Exception? failure, string sqlState) => GetCauses(failure).OfType<DbException>().Any(cause => cause.SqlState == sqlState);

    /// <summary>Determines whether a write was rejected as described in "Transactions from before the lock" in docs/fencing/ef-core-details.md.</summary>
    public static bool IsUnprotectedWrite(Exception? failure) =>
        GetCauses(failure).Any(cause => cause is LockLostException && cause.Message.EndsWith("after acquiring the lock.", StringComparison.Ordinal));

    public static string Describe(Exception? failure) => string.Join(" <- ", GetCauses(failure).Select(cause => $"{cause.GetType().Name}: {cause.Message}"));

    public bool Matches(Outcome other, bool comparesValues) =>
        ReferenceEquals(Step, other.Step) && Failure?.GetType() == other.Failure?.GetType() && (!comparesValues || Value == other.Value);

    public override string ToString() => Failure is null ? $"{Step} returns {Value ?? "nothing"}" : $"{Step} throws {Describe(Failure)}";
}

/// <summary>Represents a handler that violates a rule.</summary>
internal sealed record Finding(Handler Handler, Fencing Fencing, string Rule, string Evidence)
{
    public override string ToString() => $"{Fencing}: {Rule}\n{Handler}{Evidence}\n";
}
