namespace RedisLocking.Optimistic;

/// <summary>Represents a page of entries that was read atomically.</summary>
/// <param name="Entries">The entries, in the order of the UTF-8 bytes of their keys.</param>
/// <param name="Count">The number of entries in the whole range.</param>
/// <param name="Next">The value to pass as <c>after</c> to get the next page, or null if there are no more entries.</param>
/// <param name="Revision">The revision of the store at which the page was read.</param>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed record EntryPage<T>(IReadOnlyList<Entry<T>> Entries, long Count, string? Next, long Revision);
