using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>Owns the state of the context's current transaction or <c>TransactionScope</c>, and replaces it when the context begins another one.</summary>
internal sealed class TransactionTracker(IRelationalConnection connection, FenceChecker checker)
{
    /// <summary>Gets the last result of <see cref="GetCurrent"/>. This doesn't access the context, so parallel requests can read it.</summary>
    public CheckedTransaction? Latest { get; private set; }

    /// <summary>Returns the state of the current transaction, or null if there is none. This ends the state of the previous transaction.</summary>
    public CheckedTransaction? GetCurrent()
    {
        var identity = (object?)connection.CurrentTransaction ?? FindEnlistedScope();
        if (Latest is not null && !Latest.Identity.Equals(identity))
            Reset();
        if (identity is not null)
            Latest ??= CheckedTransaction.Create(identity);
        return Latest;
    }

    public TransactionKind GetKind(CheckedTransaction? transaction, bool isExposed)
    {
        if (transaction?.FindSession(connection.DbConnection) is null)
            return TransactionKind.None;
        if (transaction.DriverTransaction is null)
            return TransactionKind.OfScope;
        return isExposed ? TransactionKind.Exposed : TransactionKind.OfContext;
    }

    /// <summary>Makes the commit depend on the locks, and logs a warning if the transaction has created its snapshot before one of them.</summary>
    public void DependOn(CheckedTransaction transaction, LockSet locks)
    {
        checker.SnapshotWarning.Check(transaction, locks.Except(transaction.Locks), LockEnlistment.Added);
        transaction.DependOn(locks);
    }

    /// <summary>Makes the commit of the open transaction depend on the locks of the current async flow.</summary>
    public void DependOnCurrentLocks()
    {
        if (connection.CurrentTransaction is not null)
            DependOn(GetCurrent()!, HeldLock.FromCurrentFlow());
    }

    /// <summary>Updates the state of the latest transaction for a command that runs under a lock.</summary>
    public void OnLockedCommand(CommandFacts facts)
    {
        if (Latest is not { } transaction)
            return;

        // If an enclosing request has a lock, the write of a [Fenced] handler is also committed under that lock.
        if (facts.IsInFencedDatabase && facts.Effect.Writes())
            transaction.OnWrite(SqlEffect.RawWrite);

        if (facts.Effect == SqlEffect.Setting)
            transaction.OnSettingChanged();
        else if (!transaction.HasSnapshot && !facts.IsInFencedDatabase && checker.TransactionControl.UsesSnapshots(transaction))
            transaction.OnSnapshotCreated();
    }

    public void Reset()
    {
        Latest?.End();
        Latest = null;
    }

    /// <summary>Returns the transaction of the <c>TransactionScope</c> that the connection takes part in, or null.</summary>
    private System.Transactions.Transaction? FindEnlistedScope()
    {
        if (connection is not ITransactionEnlistmentManager enlistment)
            return null;

        var hasScope = ApplicationTransactions.Ambient is not null || enlistment.EnlistedTransaction is not null;
        if (!hasScope || !checker.Rows.Provider.JoinsScopes)
            return null;

        return enlistment.EnlistedTransaction ?? enlistment.CurrentAmbientTransaction;
    }
}
