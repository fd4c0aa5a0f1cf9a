using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Locks.Flows;

/// <summary>Compares lock names according to <see cref="DeadlockOptions.Order"/>.</summary>
internal sealed class LockOrder(string[] prefixes) : IComparer<LockName>
{
    /// <summary>Returns the first request for a lock that comes before a held one, or null if there is none.</summary>
    /// <param name="held">The locks that the flow holds.</param>
    /// <param name="requested">The requested locks, in acquisition order.</param>
    public (LockName Requested, LockName Held)? FindViolation(IEnumerable<LockName> held, IEnumerable<LockName> requested)
    {
        var highest = held.Max(this);
        foreach (var name in requested)
        {
            if (highest is not null && Compare(name, highest) < 0)
                return (name, highest);
            highest = name;
        }

        return null;
    }

    public int Compare(LockName? x, LockName? y)
    {
        var byPosition = GetPosition(x!).CompareTo(GetPosition(y!));
        return byPosition != 0 ? byPosition : NameOrder.Compare(x!.Value, y!.Value);
    }

    // Returns the index of the longest prefix that matches. A name that matches no prefix comes after all others.
    private int GetPosition(LockName name)
    {
        var position = prefixes.Length;
        var longestMatchLength = 0;
        for (var index = 0; index < prefixes.Length; index++)
        {
            if (prefixes[index].Length > longestMatchLength && name.Value.StartsWith(prefixes[index], StringComparison.Ordinal))
            {
                position = index;
                longestMatchLength = prefixes[index].Length;
            }
        }

        return position;
    }
}
