using System.Runtime.InteropServices;

namespace RedisLocking.Server.Overview;

/// <summary>Groups locks by the first segment of their names, or by the segment that follows a common prefix.</summary>
/// <param name="segmentStart">The index at which the segment starts, which is the length of the common prefix.</param>
internal sealed class LockGroups(int segmentStart)
{
    private readonly Dictionary<string, (int Locks, int Waiters)> _groups = new(StringComparer.Ordinal);

    public int Count => _groups.Count;

    public void Add(IndexedLock entry)
    {
        var groupsByPrefix = _groups.GetAlternateLookup<ReadOnlySpan<char>>();
        ref var totals = ref CollectionsMarshal.GetValueRefOrAddDefault(groupsByPrefix, GetGroupPrefix(entry.Name), out _);
        totals.Locks++;
        totals.Waiters += entry.Waiters;
    }

    /// <summary>Returns the top groups, ordered by the number of waiters and then by the number of locks.</summary>
    public IReadOnlyList<LockGroup> GetTop(int maxCount) =>
    [
        .. _groups
            .Select(pair => new LockGroup(pair.Key, pair.Value.Locks, pair.Value.Waiters))
            .Order(Comparer<LockGroup>.Create(Compare))
            .Take(maxCount),
    ];

    // For "shop:order:7", the prefix is "shop:", or "shop:order:" if the segment starts after "shop:". A name without a separator forms a separate group.
    private ReadOnlySpan<char> GetGroupPrefix(string name)
    {
        var segmentLength = name.AsSpan(segmentStart).IndexOfAny(':', '/');
        return segmentLength < 0 ? name : name.AsSpan(0, segmentStart + segmentLength + 1);
    }

    private static int Compare(LockGroup left, LockGroup right)
    {
        if (left.Waiters != right.Waiters)
            return right.Waiters.CompareTo(left.Waiters);
        if (left.LockCount != right.LockCount)
            return right.LockCount.CompareTo(left.LockCount);
        return NameOrder.Compare(left.Prefix, right.Prefix);
    }
}
