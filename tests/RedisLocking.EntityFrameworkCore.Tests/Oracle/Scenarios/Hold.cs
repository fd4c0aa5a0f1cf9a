namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>One request that has got its lock, and what it has done under that lock.</summary>
/// <param name="request">The request.</param>
/// <param name="lease">Its lease.</param>
/// <param name="openBefore">The context whose connection was open when it got the lock, if any.</param>
internal sealed class Hold(LockedRequest request, ILockLease lease, StoreDb? openBefore)
{
    public LockedRequest Request => request;

    public ILockLease Lease => lease;

    /// <summary>The rows that only this request and the code inside it write.</summary>
    public HashSet<int> Rows { get; } = [];

    /// <summary>The numbers of the places in which it has read.</summary>
    public SortedSet<int> PlacesRead { get; } = [];

    /// <summary>Whether Dapper has written without a transaction that EF Core has handed to it.</summary>
    public bool HasBareWrite { get; private set; }

    /// <summary>Whether Dapper has used, without such a transaction, a connection that was open before the lock.</summary>
    public bool HasUsedOlderConnection { get; private set; }

    public void NoteBareCommand(StoreDb db, bool isWrite)
    {
        HasBareWrite |= isWrite;
        HasUsedOlderConnection |= db == openBefore;
    }

    /// <summary>Its rows among the changed rows of a place, as text.</summary>
    public string Describe(SortedDictionary<int, int>? changes) => string.Join(", ", changes?.Where(row => Rows.Contains(row.Key)) ?? []);
}
