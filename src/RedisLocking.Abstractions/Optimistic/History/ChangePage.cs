namespace RedisLocking.Optimistic;

/// <summary>A page of changes as the store keeps them.</summary>
/// <param name="Changes">The changes, in the order in which they were made.</param>
/// <param name="HasMore">Whether there are more changes after this page.</param>
public sealed record ChangePage(IReadOnlyList<StoredChange> Changes, bool HasMore)
{
    /// <summary>
    /// Where the page ends, which can be after changes of other entries. To continue after the page, pass it as <c>after</c>. Each page of
    /// an <see cref="IRangeHistory"/> has it.
    /// </summary>
    public ChangePosition? Position { get; init; }
}

/// <summary>A change as the store keeps it.</summary>
/// <param name="Key">The key of the entry.</param>
/// <param name="Position">The position of the change in the history.</param>
/// <param name="Entry">The entry after the change. Null if the change deleted it.</param>
public sealed record StoredChange(string Key, ChangePosition Position, StoredEntry? Entry);

/// <summary>The position of a change in the history.</summary>
/// <param name="Revision">The revision of the transaction that made the change.</param>
/// <param name="Number">The number of the change in its transaction, which is 1 for the first.</param>
public readonly record struct ChangePosition(long Revision, int Number)
{
    /// <summary>The position after all changes of a revision.</summary>
    public static ChangePosition EndOf(long revision) => new(revision, int.MaxValue);
}
