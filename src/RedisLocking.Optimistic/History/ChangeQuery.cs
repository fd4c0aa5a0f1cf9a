using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Represents the arguments of <c>changes.lua</c>. A witness is a change that a reader has already seen. If Redis no longer has it,
/// Redis might have lost changes, for example in a failover.
/// </summary>
/// <param name="Readers">The range and cursor of each reader. The page starts at the earliest cursor.</param>
/// <param name="Limit">The maximum number of changes that Redis examines, including changes outside the ranges.</param>
internal sealed record ChangeQuery(IReadOnlyList<(KeyRange Range, ReadCursor Cursor)> Readers, int Limit)
{
    /// <summary>Gets the last revision to read.</summary>
    public long LastRevision { get; init; } = StoreLimits.MaxNumber;

    /// <summary>Gets the changes whose presence Redis must verify, in addition to the witnesses of the cursors.</summary>
    public IReadOnlyList<ChangePosition?> OtherWitnesses { get; init; } = [];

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
        var witnesses = Readers
            .Select(reader => reader.Cursor.Witness)
            .Concat(OtherWitnesses)
            .OfType<ChangePosition>()
            .ToHashSet();
        part.Add(witnesses.Count);
        foreach (var witness in witnesses)
            part.Add(ChangeIds.Format(witness));

        // The script expects the single keys first, then the prefixes, and then the groups.
        var ranges = new PartWriter();
        AddRanges(ranges, after, range => range.IsSingle ? range.KeyPrefix : null);
        AddRanges(ranges, after, range => range.IsSingle ? null : range.KeyPrefix);
        AddRanges(ranges, after, range => range.GroupName);
        part.Add(ranges.ToArray());
        var onlyChecksPosition = Limit == 1 && LastRevision <= after.Revision;
        return new HistoryCall(onlyChecksPosition ? HistoryCall.CheckPositionKind : HistoryCall.ReadChangesKind, [keys.GetRangeKey(KeyRange.All)], part);
    }

    // Each range is sent with the number of revisions by which its readers are ahead, so that Redis omits the changes that they already
    // have.
    private void AddRanges(PartWriter part, ChangePosition after, Func<KeyRange, string?> getText)
    {
        var leads = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var (range, cursor) in Readers)
        {
            if (getText(range) is { } text)
                leads[text] = Math.Min(cursor.After.Revision - after.Revision, leads.GetValueOrDefault(text, long.MaxValue));
        }

        part.Add(leads.Count);
        foreach (var (text, lead) in leads)
        {
            part.Add(text);
            part.Add(lead);
        }
    }
}
