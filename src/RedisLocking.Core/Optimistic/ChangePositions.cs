using RedisLocking.Optimistic;

namespace RedisLocking.Core.Optimistic;

/// <summary>Compares and classifies positions in a history.</summary>
internal static class ChangePositions
{
    // A transaction has fewer than 10,000 changes. For compatibility with the second release of version 0.1.0, this number and any larger one mean the end of
    // the revision.
    private const int AfterLastChange = 10_000;

    public static IComparer<ChangePosition> Order { get; } = Comparer<ChangePosition>.Create(Compare);

    /// <summary>
    /// Returns the position after all changes of a transaction. Unlike <see cref="ChangePosition.EndOf"/>, it indicates that the revision
    /// had changes.
    /// </summary>
    public static ChangePosition AfterTransaction(long revision) => new(revision, AfterLastChange);

    public static bool IsAfter(this ChangePosition position, ChangePosition other) => Compare(position, other) > 0;

    /// <summary>Determines whether the position refers to a single change.</summary>
    public static bool IsChange(this ChangePosition position) => position.Number is > 0 and < AfterLastChange;

    public static bool IsEndOfRevision(this ChangePosition position) => position.Number >= AfterLastChange;

    /// <summary>
    /// Returns a change that the history contained when the position was issued, or null if the position doesn't imply one. A reader
    /// checks whether this witness still exists to detect that the store has lost changes.
    /// </summary>
    public static ChangePosition? GetWitness(this ChangePosition position)
    {
        if (position.IsChange())
            return position;

        // A position after a transaction implies the transaction's first change.
        return position.Number == AfterLastChange ? position with { Number = 1 } : null;
    }

    private static int Compare(ChangePosition position, ChangePosition other) => (position.Revision, position.Number).CompareTo((other.Revision, other.Number));
}
