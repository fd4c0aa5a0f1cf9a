using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Represents the arguments of <c>changes.lua</c>. A witness is a change that a reader has already seen. If Redis no longer has it, Redis might have lost
/// changes, for example in a failover. A cursor is the position up to which a reader has read the history.
/// </summary>
/// <param name="Readers">The range and cursor of each reader. The page starts at the earliest cursor.</param>
/// <param name="Limit">The maximum number of changes that Redis examines, including changes outside the ranges.</param>
internal sealed record ChangeQuery(IReadOnlyList<(KeyRange Range, ReadCursor Cursor)> Readers, int Limit)
{
    /// <summary>Gets the last revision to read.</summary>
    public long LastRevision { get; init; } = StoreLimits.MaxNumber;

    /// <summary>Gets the changes whose presence Redis must verify, in addition to the witnesses of the cursors.</summary>
    public IReadOnlyList<ChangePosition?> OtherWitnesses { get; init; } = [];

    /// <summary>Gets a value indicating whether the readers are watches, which don't need to see the expiration of a lease immediately.</summary>
    public bool IsForWatches { get; init; }

    /// <summary>Gets a value indicating whether the reply must include <see cref="ChangeScan.Newest"/>.</summary>
    public bool IncludesNewest { get; init; }

    public HistoryCall ToCall(StoreKeys keys)
    {
        var after = Readers.Select(reader => reader.Cursor.After).Min(ChangePositions.Order);
        var part = new PartWriter();
        part.Add(1); // The number of keys.
        part.Add(ChangeIds.Format(after));
        part.Add(LastRevision);
        part.Add(Limit);
        part.Add(StoreLimits.MaxValueBytes);
        part.Add(keys.Prefix);
        part.Add(keys.Partition ?? "");
        part.Add(IsForWatches ? 1 : 0);
        part.Add(IncludesNewest ? 1 : 0);
        AddWitnesses(part);
        part.Add(EncodeRanges(after));

        // A query that ends at its starting revision only validates the position. Its reply is short, so it can be batched with similar queries.
        var onlyChecksPosition = Limit == 1 && LastRevision <= after.Revision;
        var kind = onlyChecksPosition ? HistoryCall.CheckPositionKind : HistoryCall.ReadChangesKind;
        return new HistoryCall(kind, [keys.GetRangeKey(KeyRange.All)], part);
    }

    private void AddWitnesses(PartWriter part)
    {
        var witnesses = Readers
            .Select(reader => reader.Cursor.Witness)
            .Concat(OtherWitnesses)
            .OfType<ChangePosition>()
            .ToHashSet();
        part.Add(witnesses.Count);
        foreach (var witness in witnesses)
            part.Add(ChangeIds.Format(witness));
    }

    // The script expects the single keys first, then the prefixes, and then the groups.
    private byte[] EncodeRanges(ChangePosition after)
    {
        var ranges = new PartWriter();
        AddRanges(ranges, after, range => range.IsSingle ? range.KeyPrefix : null);
        AddRanges(ranges, after, range => range.IsSingle ? null : range.KeyPrefix);
        AddRanges(ranges, after, range => range.GroupName);
        return ranges.ToArray();
    }

    // Adds the ranges for which findRangeName returns a key, prefix or group name. Each range is sent with the number of revisions between
    // the start of the page and the range's earliest cursor, so that Redis omits the changes that the readers of that range already have.
    private void AddRanges(PartWriter part, ChangePosition after, Func<KeyRange, string?> findRangeName)
    {
        var revisionsAheadByName = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var (range, cursor) in Readers)
        {
            if (findRangeName(range) is not { } name)
                continue;

            var revisionsAhead = cursor.After.Revision - after.Revision;
            revisionsAheadByName[name] = Math.Min(revisionsAhead, revisionsAheadByName.GetValueOrDefault(name, long.MaxValue));
        }

        part.Add(revisionsAheadByName.Count);
        foreach (var (name, revisionsAhead) in revisionsAheadByName)
        {
            part.Add(name);
            part.Add(revisionsAhead);
        }
    }
}
