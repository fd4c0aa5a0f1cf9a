using RedisLocking.Optimistic;

namespace RedisLocking.Core.Optimistic;

/// <summary>The order and the kinds of positions in a history.</summary>
internal static class ChangePositions
{
    // A transaction has fewer changes than four digits can count. The second release takes every larger number for the end of the revision.
    private const int AfterLastChange = 10_000;

    public static IComparer<ChangePosition> Order { get; } = Comparer<ChangePosition>.Create(Compare);

    /// <summary>The position after all changes of a transaction. Unlike <see cref="ChangePosition.EndOf"/>, it says that the revision had changes.</summary>
    public static ChangePosition AfterTransaction(long revision) => new(revision, AfterLastChange);

    public static bool IsAfter(this ChangePosition position, ChangePosition other) => Compare(position, other) > 0;

    /// <summary>Whether the position is that of a single change.</summary>
    public static bool IsChange(this ChangePosition position) => position.Number is > 0 and < AfterLastChange;

    public static bool IsEndOfRevision(this ChangePosition position) => position.Number >= AfterLastChange;

    /// <summary>A change that the history had when the position was given out. Null if the position does not tell one.</summary>
    public static ChangePosition? Witness(this ChangePosition position) =>
        position.IsChange() ? position : position.Number == AfterLastChange ? position with { Number = 1 } : null;

    private static int Compare(ChangePosition one, ChangePosition other) => (one.Revision, one.Number).CompareTo((other.Revision, other.Number));
}
