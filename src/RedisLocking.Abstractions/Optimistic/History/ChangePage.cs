namespace RedisLocking.Optimistic;

/// <summary>Represents a page of changes whose values haven't been deserialized.</summary>
/// <param name="Changes">The changes, in the order in which they were made.</param>
/// <param name="HasMore">Whether there are more changes after this page.</param>
public sealed record ChangePage(IReadOnlyList<StoredChange> Changes, bool HasMore)
{
    /// <summary>
    /// Gets the position up to which the store has examined the history for this page. It can be later than the last item in <c>Changes</c>,
    /// because changes outside the requested range are skipped. To read the next page, pass this position as the <c>after</c> argument. An
    /// <see cref="IRangeHistory"/> sets this property on every page.
    /// </summary>
    public ChangePosition? Position { get; init; }
}

/// <summary>Represents a change whose value hasn't been deserialized.</summary>
/// <param name="Key">The key of the entry.</param>
/// <param name="Position">The position of the change in the history.</param>
/// <param name="Entry">The entry after the change, or null if the change deleted it.</param>
public sealed record StoredChange(string Key, ChangePosition Position, StoredEntry? Entry);

/// <summary>Represents the position of a change in the history.</summary>
/// <param name="Revision">The revision of the transaction that made the change.</param>
/// <param name="Number">The one-based number of the change within its transaction.</param>
public readonly record struct ChangePosition(long Revision, int Number)
{
    /// <summary>Returns the position after all changes of a revision.</summary>
    public static ChangePosition EndOf(long revision) => new(revision, int.MaxValue);
}
