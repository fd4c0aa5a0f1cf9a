namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>Represents one request that has acquired its lock, and what it has done under that lock.</summary>
/// <param name="request">The request.</param>
/// <param name="lease">Its lease.</param>
/// <param name="openBefore">The context whose connection was open when the lock was acquired, if any.</param>
internal sealed class LockAcquisition(LockedRequest request, ILockLease lease, StoreDb? openBefore)
{
    public LockedRequest Request => request;

    public ILockLease Lease => lease;

    /// <summary>Gets the rows that only this request and the code inside it write.</summary>
    public HashSet<int> Rows { get; } = [];

    /// <summary>Gets the numbers of the databases that the request has read from.</summary>
    public SortedSet<int> DatabasesRead { get; } = [];

    /// <summary>Gets whether Dapper has written outside of a transaction that it obtained from EF Core.</summary>
    public bool HasDirectWrite { get; private set; }

    /// <summary>Gets whether Dapper has used a connection that was open before the lock, outside of such a transaction.</summary>
    public bool HasUsedOlderConnection { get; private set; }

    public void OnDirectCommand(StoreDb db, bool isWrite)
    {
        HasDirectWrite |= isWrite;
        HasUsedOlderConnection |= db == openBefore;
    }

    /// <summary>Formats the changed rows of a database that belong to this request.</summary>
    public string Describe(SortedDictionary<int, int>? changes)
    {
        if (changes is null)
            return "";

        var ownChanges = changes.Where(row => Rows.Contains(row.Key));
        return string.Join(", ", ownChanges);
    }
}
