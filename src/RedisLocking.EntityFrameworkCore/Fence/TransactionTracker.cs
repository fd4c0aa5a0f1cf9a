using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tokens;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>Tracks the transaction that a context's commands run in: its current transaction or <c>TransactionScope</c>, or a hidden one.</summary>
internal sealed class TransactionTracker(IRelationalConnection connection, FenceChecker checker)
{
    private CommandTransaction? _hidden;

    // The hidden transaction of the latest command if that command is a save. It outlives the command, because the save can still fail afterward.
    private CheckedTransaction? _hiddenOfSave;

    /// <summary>Gets the hidden transaction of a command that is running or whose results are being read, or null.</summary>
    public CommandTransaction? Hidden => _hidden;

    /// <summary>Gets the last result of <see cref="GetCurrent"/>. This doesn't access the context, so parallel requests can read it.</summary>
    public CheckedTransaction? Latest { get; private set; }

    /// <summary>Returns the state of the current transaction, or null if there is none. This ends the state of the previous transaction.</summary>
    public CheckedTransaction? GetCurrent()
    {
        var identity = (object?)connection.CurrentTransaction ?? FindEnlistedScope();
        if (Latest is not null && !Latest.Identity.Equals(identity))
            EndLatest();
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

    /// <summary>Updates the state for a command that has passed the fence, and runs in <paramref name="used"/>.</summary>
    public void OnCommandFenced(CommandFacts facts, CheckedTransaction? used)
    {
        _hiddenOfSave = facts.Source == CommandSource.SaveChanges && used is { IsHidden: true } ? used : null;
        if (Latest is not { } transaction)
            return;

        if (facts.Effect == SqlEffect.Setting)
            transaction.OnSettingChanged();
        else if (!transaction.HasSnapshot && checker.TransactionControl.UsesSnapshots(transaction))
            transaction.OnSnapshotCreated();
    }

    public void OnHiddenStarted(CommandTransaction hidden) => _hidden = hidden;

    public CommandTransaction? FindHidden(DbCommand command) => _hidden is { } hidden && hidden.Command == command ? hidden : null;

    /// <summary>Returns the hidden transaction to the only caller that must end it, or null if there is none.</summary>
    public CommandTransaction? TakeHidden() => Interlocked.Exchange(ref _hidden, null);

    public void OnSaved() => _hiddenOfSave = null;

    public void OnSaveFailed()
    {
        // Some errors occur only while the results are read, after the command has succeeded.
        _hiddenOfSave?.OnSaveFailed();

        // If EF Core began a transaction for the save, it has disposed that transaction by now.
        if (connection.CurrentTransaction is null && Latest is { Rejection: not null, DriverTransaction: { } rejected })
            ConnectionBlock.Remove(rejected);
    }

    public void Reset()
    {
        EndLatest();
        _hidden = null;
        _hiddenOfSave = null;
    }

    private void EndLatest()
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
