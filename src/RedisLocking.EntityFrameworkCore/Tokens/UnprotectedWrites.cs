using RedisLocking.EntityFrameworkCore.Commands;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Rejects a write whose fencing token is the newest, but that a transaction from before the lock leaves unprotected.</summary>
internal static class UnprotectedWrites
{
    /// <exception cref="LockLostException">The check precedes a write that might be based on outdated data.</exception>
    public static void ThrowIfReadIsOutdated(IEnumerable<HeldLock> locks, RowCheck check)
    {
        if (check.Effect is not (SqlEffect.Write or SqlEffect.RawWrite))
            return;

        if (locks.FirstOrDefault(static held => held.HasRolledBackAfterRead) is { } rolledBack)
        {
            throw CreateRejection(
                rolledBack,
                "its fencing token was rolled back after a read, so a previous holder might have changed that data. Acquire the lock again after the "
                + "rollback, or begin the transaction after acquiring the lock.");
        }

        if (check.Transaction?.MissingFromSnapshot is { } missing)
        {
            throw CreateRejection(
                missing,
                "the snapshot of its transaction precedes the lock, and another context has recorded the fencing token since, so the snapshot might "
                + "lack a previous holder's commit. Use ReadCommitted, or begin the transaction after acquiring the lock.");
        }
    }

    /// <summary>Creates the exception for a write that would survive the rollback of the transaction in which its token is recorded.</summary>
    public static LockLostException CreateIndependentWriteRejection(HeldLock held) => CreateRejection(
        held,
        "its fencing token is recorded in another transaction, whose rollback would let a previous holder overwrite this write. Write in that "
        + "transaction, or begin it after acquiring the lock.");

    private static LockLostException CreateRejection(HeldLock held, string reason) =>
        new(held.Entry.Name, $"A write under lock '{held.Entry.Name}' was rejected because {reason}");
}
