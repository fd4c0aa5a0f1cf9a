using System.Transactions;

namespace RedisLocking.EntityFrameworkCore.Commits;

/// <summary>Counts the writes of an idempotent request that are committed or rolled back together.</summary>
internal abstract class WriteScope
{
    /// <summary>Gets or sets the number of commands that were sent, and aren't known to have had no effect.</summary>
    public int WriteCount { get; set; }

    public bool MayHaveCommittedWrites => WriteCount > 0 && MayHaveCommitted;

    protected abstract bool MayHaveCommitted { get; }
}

/// <summary>Counts the writes outside of a transaction. That includes a transaction that the fence begins around a single command.</summary>
internal sealed class AutocommitScope : WriteScope
{
    protected override bool MayHaveCommitted => true;
}

/// <summary>Counts the writes in a <see cref="TransactionScope"/>.</summary>
/// <param name="information">The status of the transaction, which remains readable after the transaction is disposed.</param>
internal sealed class AmbientScope(TransactionInformation information) : WriteScope
{
    protected override bool MayHaveCommitted => information.Status is TransactionStatus.Committed or TransactionStatus.InDoubt;
}
