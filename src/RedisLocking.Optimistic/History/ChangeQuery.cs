using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;

namespace RedisLocking.Optimistic.History;

/// <summary>The arguments of <c>changes.lua</c>.</summary>
/// <param name="Ranges">The ranges whose changes Redis sends.</param>
/// <param name="After">The position after which the page begins.</param>
/// <param name="Witnesses">Changes that the readers rely on. The answer says which of them the history does not have.</param>
/// <param name="Limit">How many changes Redis looks at, inside the ranges or not.</param>
internal sealed record ChangeQuery(IReadOnlyList<KeyRange> Ranges, ChangePosition After, IReadOnlyList<ChangePosition> Witnesses, int Limit)
{
    /// <summary>The last revision to read.</summary>
    public long Last { get; init; } = StoreLimits.MaxNumber;

    public bool IsForWatches { get; init; }

    /// <summary>Whether the answer has <see cref="ChangeScan.Newest"/>.</summary>
    public bool WantsNewest { get; init; }

    public HistoryCall ToCall(StoreKeys keys)
    {
        var part = new PartWriter();
        part.Add(1);
        part.Add(ChangeIds.Of(After));
        part.Add(Last);
        part.Add(Limit);
        part.Add(StoreLimits.MaxValueBytes);
        part.Add(keys.Prefix);
        part.Add(keys.Partition ?? "");
        part.Add(IsForWatches ? 1 : 0);
        part.Add(WantsNewest ? 1 : 0);
        AddAll(part, Witnesses.Select(ChangeIds.Of));

        var ranges = new PartWriter();
        AddAll(ranges, Ranges.Select(range => range.IsSingle ? range.KeyPrefix : null));
        AddAll(ranges, Ranges.Select(range => range.IsSingle ? null : range.KeyPrefix));
        AddAll(ranges, Ranges.Select(range => range.GroupName));
        part.Add(ranges.ToArray());
        return new HistoryCall(Limit == 1 && Last <= After.Revision ? HistoryCall.ChecksPosition : HistoryCall.ReadsChanges, [keys.Range(KeyRange.All)], part);
    }

    private static void AddAll(PartWriter part, IEnumerable<string?> texts)
    {
        var distinct = texts.OfType<string>().ToHashSet(StringComparer.Ordinal);
        part.Add(distinct.Count);
        foreach (var text in distinct)
            part.Add(text);
    }
}
