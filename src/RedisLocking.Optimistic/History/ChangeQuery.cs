using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;

namespace RedisLocking.Optimistic.History;

/// <summary>The arguments of <c>changes.lua</c>.</summary>
/// <param name="Readers">The range and the place of each reader. The page begins at the first of these places.</param>
/// <param name="Limit">How many changes Redis looks at, inside the ranges or not.</param>
internal sealed record ChangeQuery(IReadOnlyList<(KeyRange Range, ReadPlace Place)> Readers, int Limit)
{
    /// <summary>The last revision to read.</summary>
    public long Last { get; init; } = StoreLimits.MaxNumber;

    /// <summary>Changes that Redis should have, beside the witnesses of the places.</summary>
    public IReadOnlyList<ChangePosition?> OtherWitnesses { get; init; } = [];

    public bool IsForWatches { get; init; }

    /// <summary>Whether the answer has <see cref="ChangeScan.Newest"/>.</summary>
    public bool WantsNewest { get; init; }

    public HistoryCall ToCall(StoreKeys keys)
    {
        var after = Readers.Select(reader => reader.Place.After).Min(ChangePositions.Order);
        var part = new PartWriter();
        part.Add(1);
        part.Add(ChangeIds.Of(after));
        part.Add(Last);
        part.Add(Limit);
        part.Add(StoreLimits.MaxValueBytes);
        part.Add(keys.Prefix);
        part.Add(keys.Partition ?? "");
        part.Add(IsForWatches ? 1 : 0);
        part.Add(WantsNewest ? 1 : 0);
        var witnesses = Readers.Select(reader => reader.Place.Witness).Concat(OtherWitnesses).OfType<ChangePosition>().ToHashSet();
        part.Add(witnesses.Count);
        foreach (var witness in witnesses)
            part.Add(ChangeIds.Of(witness));

        var ranges = new PartWriter();
        AddRanges(ranges, after, range => range.IsSingle ? range.KeyPrefix : null);
        AddRanges(ranges, after, range => range.IsSingle ? null : range.KeyPrefix);
        AddRanges(ranges, after, range => range.GroupName);
        part.Add(ranges.ToArray());
        return new HistoryCall(Limit == 1 && Last <= after.Revision ? HistoryCall.ChecksPosition : HistoryCall.ReadsChanges, [keys.Range(KeyRange.All)], part);
    }

    // A reader that is further on must not make Redis send the changes that it already has.
    private void AddRanges(PartWriter part, ChangePosition after, Func<KeyRange, string?> textOf)
    {
        var leads = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var (range, place) in Readers)
        {
            if (textOf(range) is { } text)
                leads[text] = Math.Min(place.After.Revision - after.Revision, leads.GetValueOrDefault(text, long.MaxValue));
        }

        part.Add(leads.Count);
        foreach (var (text, lead) in leads)
        {
            part.Add(text);
            part.Add(lead);
        }
    }
}
