namespace RedisLocking.Optimistic;

/// <summary>
/// Makes the commit of a transaction conditional on leases that must still hold their locks. The leases are checked by an outer transaction that
/// wraps the commit, so that the reply distinguishes a lost lease from a changed entry.
/// </summary>
internal static class StmLeaseConditions
{
    /// <summary>Creates a transaction, and nests it in a transaction that compares the leases, if there are any.</summary>
    public static TransactionRequest WrapRequest(
        IReadOnlyList<ILockLease> leases, IReadOnlyList<Comparison> comparisons, IReadOnlyList<Operation> then, IReadOnlyList<Operation> otherwise)
    {
        if (leases.Count == 0)
            return new TransactionRequest(comparisons, then, otherwise);
        // A transaction can't be empty, so omit the inner transaction if there is nothing to do except check the leases.
        var isEmpty = comparisons.Count == 0 && then.Count == 0;
        var leaseComparisons = leases.Select(LeaseComparison.IsHeld).ToList();
        Operation[] inner = isEmpty ? [] : [Operation.Nested(new TransactionRequest(comparisons, then, otherwise))];
        return new TransactionRequest(leaseComparisons, inner, []);
    }

    /// <summary>Returns the reply of the inner transaction.</summary>
    /// <exception cref="LockLostException">A lease is not held.</exception>
    public static TransactionReply UnwrapReply(IReadOnlyList<ILockLease> leases, TransactionReply reply)
    {
        if (leases.Count == 0)
            return reply;
        if (reply.Succeeded)
            return reply.Replies.Count == 0 ? reply : reply.Replies[0].Transaction!;
        // The reply doesn't identify the lease that failed. If no lease has detected its loss yet, report the first one.
        foreach (var lease in leases)
            lease.ThrowIfLost();
        var name = leases[0].Name;
        var others = leases.Count > 1 ? $", or one of {leases.Count - 1} others," : "";
        throw new LockLostException(name, $"The lease on lock '{name}'{others} is no longer valid. Nothing was written.");
    }
}
