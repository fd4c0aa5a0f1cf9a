using RedisLocking.Optimistic;

namespace RedisLocking.Core.Optimistic;

/// <summary>
/// Compares and classifies positions in a store's change history. A position consists of the revision of a transaction and the one-based number of a
/// change within that transaction.
/// </summary>
internal static class ChangePositions
{
    // A transaction has fewer than 10,000 changes, so this change number and any larger one represent the end of the revision. Don't change the
    // value, because positions from the second release of version 0.1.0 must keep their meaning.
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
    /// Returns the position's witness: a change that the history must have contained when the position was issued. If the witness no longer exists, a
    /// reader can detect that the store has lost changes. Returns null if the position doesn't imply that any change existed.
    /// </summary>
    public static ChangePosition? GetWitness(this ChangePosition position)
    {
        if (position.IsChange())
            return position;

        // AfterTransaction is used only for a transaction that had changes, so its first change must have existed.
        return position.Number == AfterLastChange ? position with { Number = 1 } : null;
    }

    private static int Compare(ChangePosition position, ChangePosition other) => (position.Revision, position.Number).CompareTo((other.Revision, other.Number));
}
