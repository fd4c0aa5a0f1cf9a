using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>Represents a request to read a page of entries. Applications use <see cref="ListingExtensions"/> instead.</summary>
public sealed class RangeRequest
{
    /// <summary>Initializes a new instance of the <see cref="RangeRequest"/> class.</summary>
    /// <param name="range">The entries.</param>
    /// <param name="after">The key after which the page starts. If null, the page starts with the first entry.</param>
    /// <param name="limit">The maximum number of entries in the page, from 0 to 1,000. Specify 0 to only count the entries.</param>
    /// <exception cref="ArgumentException">The key is not in the range, or the limit is too large.</exception>
    public RangeRequest(KeyRange range, string? after, int limit)
    {
        ArgumentNullException.ThrowIfNull(range);
        ArgumentOutOfRangeException.ThrowIfNegative(limit);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, StoreLimits.MaxOperations);
        if (after is not null && !range.Contains(EntryKey.Validate(after, "key", nameof(after))))
        {
            throw new ArgumentException(
                $"'{Printable.Escape(after, EntryKey.MaxQuotedLength)}' does not belong to {range}. "
                + $"Pass the {nameof(EntryPage<int>.Next)} value from a previous page of the same range.",
                nameof(after));
        }

        Range = range;
        After = after;
        Limit = limit;
    }

    /// <summary>Gets the range to read.</summary>
    public KeyRange Range { get; }

    /// <summary>Gets the key after which the page starts, or null if it starts with the first entry.</summary>
    public string? After { get; }

    /// <summary>Gets the maximum number of entries in the page.</summary>
    public int Limit { get; }
}

/// <summary>Represents a page of entries whose values haven't been deserialized.</summary>
/// <param name="Entries">The entries, in the order of the UTF-8 bytes of their keys.</param>
/// <param name="Count">The number of entries in the whole range.</param>
/// <param name="HasMore">Whether there are more entries after this page.</param>
/// <param name="Revision">The revision of the store at which the page was read.</param>
public sealed record RangeReply(IReadOnlyList<StoredEntry> Entries, long Count, bool HasMore, long Revision);
