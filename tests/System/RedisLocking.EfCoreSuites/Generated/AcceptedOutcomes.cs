using RedisLocking.EfCoreSuites.Results;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Lists the accepted differences of the generated cases. A run that succeeds with other rows than its reference is never accepted.</summary>
internal static class AcceptedOutcomes
{
    private static readonly DifferenceKind UnmergeableChange = new(
        "Conflict with an unsaved change",
        "Another writer has deleted the row, or changed the same column, a foreign key, JSON, or which owned objects exist. The manual specifies this.");

    public static readonly DifferenceKind ReplacedOneToOne = new(
        "Conflict after a one-to-one replacement",
        "Another writer has replaced a one-to-one dependent, so EF Core severs the previous one. The conflict prevents the save from writing that change.");

    private static readonly DifferenceKind UnreturnedEntity = new(
        "Conflict for an entity that wasn't returned",
        "A change has cascaded to a tracked entity that the program didn't get under the lock, and whose row is deleted. Plain EF Core throws too.");

    private static readonly DifferenceKind InvalidRow = new(
        "The row violates the model",
        "A previous save has removed a required owned object. EF Core can't read such a row without tracking, so the reload throws before any write.");

    /// <summary>Returns the kind of an accepted difference, or null.</summary>
    public static DifferenceKind? FindKind(OutcomeComparison comparison)
    {
        if (IsRejected(comparison) && !comparison.Expected.UnmergeableParts.SequenceEqual(comparison.Actual.UnmergeableParts))
            return UnmergeableChange;
        if (IsRejected(comparison) && comparison.Actual.HasWriterChangedOneToOne)
            return ReplacedOneToOne;
        if (comparison.Case.HasOtherWriter && comparison.Objects.IsEmpty && IsRejectedForUnreturnedEntity(comparison.Actual))
            return UnreturnedEntity;
        if (comparison.Actual is { HasSavedInvalidRow: true, Phase: Phase.Query, Failure: InvalidOperationException })
            return InvalidRow;
        return null;
    }

    private static bool IsRejected(OutcomeComparison comparison) => comparison.Actual.Failure is DbUpdateConcurrencyException;

    // The library throws a subclass, so the exact type identifies a conflict that EF Core has detected.
    private static bool IsRejectedForUnreturnedEntity(Outcome outcome) =>
        outcome.Failure is DbUpdateConcurrencyException conflict
        && conflict.GetType() == typeof(DbUpdateConcurrencyException)
        && !conflict.Entries.Any(entry => outcome.Entities.Contains(entry.Entity));
}
