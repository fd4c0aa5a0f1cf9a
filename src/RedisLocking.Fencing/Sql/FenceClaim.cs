namespace RedisLocking.Sql;

/// <summary>What a transaction wants to write into the row of one lock.</summary>
internal sealed record FenceClaim(LockName Name, FencingToken Token, string LeaseId)
{
    /// <summary>The lease of the single lock. Null for a token without a lease.</summary>
    public ILockLease? Lease { get; private init; }

    /// <summary>One claim for each lock, ordered by name, so that two transactions with the same locks cannot wait for each other.</summary>
    public static FenceClaim[] Of(ILockLease lease) =>
        lease.Parts.Count == 0
            ? [OfSingle(lease)]
            : [.. lease.Parts.SelectMany(Of).OrderBy(claim => claim.Name.Value, StringComparer.Ordinal)];

    public static FenceClaim OfSingle(ILockLease single) => new(single.Name, single.FencingToken, single.LeaseId) { Lease = single };

    public LockLostException Refusal(SqlTable table) => new(
        Name,
        $"A write under lock '{Name}' was refused: according to table '{table.Name}', a lease with a later token than {Token}, or another lease "
        + "with the same token, has written.");

    public SqlValue[] Values(SqlTable table, string suffix = "") =>
        [new("@resource" + suffix, table.Key(Name)), new("@token" + suffix, Token.Value), new("@lease_id" + suffix, LeaseId)];
}
