namespace RedisLocking.Optimistic;

/// <summary>Represents a change to an entry.</summary>
/// <param name="Key">The key of the entry.</param>
/// <param name="Position">The position of the change in the history. To continue after this change, pass it as <c>after</c>.</param>
/// <param name="Entry">The entry after the change, or null if the change deleted it.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record Change<T>(string Key, ChangePosition Position, Entry<T>? Entry)
{
    /// <summary>Gets the revision of the transaction that made the change. All changes in a transaction have the same revision.</summary>
    public long Revision => Position.Revision;
}
