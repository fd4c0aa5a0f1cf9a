namespace RedisLocking.Sql;

/// <summary>Represents the values that a transaction attempts to record in the fence row of one lock.</summary>
internal sealed record FenceEntry(LockName Name, FencingToken Token, string LeaseId)
{
    /// <summary>Gets the lease of this entry's lock, or null if the fencing token is recorded without a lease.</summary>
    public ILockLease? Lease { get; private init; }

    /// <summary>
    /// Returns one instance for each lock of the lease. They are sorted by name, so that two transactions with the same locks can't deadlock.
    /// </summary>
    public static FenceEntry[] From(ILockLease lease)
    {
        var isSingleLock = lease.Parts.Count == 0;
        if (isSingleLock)
            return [FromSingle(lease)];

        return [.. lease.Parts.SelectMany(From).OrderBy(entry => entry.Name.Value, StringComparer.Ordinal)];
    }

    public static FenceEntry FromSingle(ILockLease singleLockLease) =>
        new(singleLockLease.Name, singleLockLease.FencingToken, singleLockLease.LeaseId) { Lease = singleLockLease };

    public LockLostException CreateRejection(SqlTable table) => new(
        Name,
        $"A write under lock '{Name}' was rejected because table '{table.Name}' has a newer fencing token than {Token}, or the same token from "
        + "another lease.");

    /// <summary>Returns the statement parameters. The suffix distinguishes the parameters of multiple locks in one command.</summary>
    public SqlValue[] GetParameters(SqlTable table, string suffix = "") =>
        [new("@resource" + suffix, table.GetKey(Name)), new("@token" + suffix, Token.Value), new("@lease_id" + suffix, LeaseId)];
}
