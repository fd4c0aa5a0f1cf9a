using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Locks.Flows;

/// <summary>The order of <see cref="DeadlockOptions.Order"/>.</summary>
internal sealed class LockOrder(string[] prefixes) : IComparer<LockName>
{
    /// <summary>The first request for a lock that comes before a held one. Null if there is none.</summary>
    /// <param name="held">The locks that the flow holds.</param>
    /// <param name="requested">The locks that it requests, in the order in which it will take them.</param>
    public (LockName Requested, LockName Held)? FindViolation(IEnumerable<LockName> held, IEnumerable<LockName> requested)
    {
        var last = held.Max(this);
        foreach (var name in requested)
        {
            if (last is not null && Compare(name, last) < 0)
                return (name, last);
            last = name;
        }

        return null;
    }

    public int Compare(LockName? x, LockName? y) =>
        PlaceOf(x!).CompareTo(PlaceOf(y!)) is var byPlace and not 0 ? byPlace : NameOrder.Compare(x!.Value, y!.Value);

    private int PlaceOf(LockName name)
    {
        var (place, length) = (prefixes.Length, 0);
        for (var index = 0; index < prefixes.Length; index++)
        {
            if (prefixes[index].Length > length && name.Value.StartsWith(prefixes[index], StringComparison.Ordinal))
                (place, length) = (index, prefixes[index].Length);
        }

        return place;
    }
}
