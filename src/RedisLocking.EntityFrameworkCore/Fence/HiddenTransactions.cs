using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>Begins and ends the <see cref="CommandTransaction"/> that makes a token check atomic with a write that would otherwise autocommit.</summary>
internal sealed class HiddenTransactions(IRelationalConnection connection, FenceChecker checker, TransactionTracker transactions)
{
    /// <summary>Returns the exception to throw if a command has failed because it wrote in a transaction that the fence has made read-only.</summary>
    public LockLostException? FindRejection(DbCommand command, Exception failure)
    {
        var isReadOnlyError = failure is DbException { SqlState: TransactionControl.ReadOnlyTransaction };
        return isReadOnlyError ? transactions.FindHidden(command)?.WriteRejection : null;
    }

    /// <summary>Commits the hidden transaction of the previous command if its reader is already closed.</summary>
    /// <remarks>With a retrying strategy, EF Core buffers all rows, but reports the end of the reader only after the application has used them.</remarks>
    public Task CommitIfReaderClosedAsync() =>
        transactions.Hidden?.Reader is { IsClosed: true } ? EndAsync(hasFailed: false) : Task.CompletedTask;

    /// <inheritdoc cref="CommandTransaction.EndAsync"/>
    public async Task EndAsync(bool hasFailed)
    {
        var hidden = transactions.TakeHidden();
        if (hidden is null)
            return;

        try
        {
            var session = hidden.State.FindSession(connection.DbConnection);
            if (hidden.MayBeEndedByCommand && !hasFailed)
            {
                // If the raw SQL has committed or rolled back the transaction, its later statements ran without the locks on the fence rows.
                var isOpen = await checker.TransactionControl.IsInTransactionAsync(session, CancellationToken.None).ConfigureAwait(false);
                if (!isOpen)
                    checker.Warnings.OnUnguardedSql();
            }
        }
        finally
        {
            await hidden.EndAsync(hasFailed).ConfigureAwait(false);
        }
    }

    /// <summary>Wraps a command that would autocommit in a transaction that has locked the fence rows. Returns null if that isn't possible.</summary>
    public async Task<CheckedTransaction?> BeginAsync(
        DbCommand command, CombinedCommand? combined, SqlEffect effect, FenceSteps steps, LockSet locks, CancellationToken cancellationToken)
    {
        // Record the tokens before the transaction begins, so that they remain recorded if the command fails.
        var unrecorded = locks.FindAll(held => !checker.Rows.GetLeaseState(held).IsRecorded);
        if (unrecorded.Count > 0)
            await checker.EnsureRowStateAsync(unrecorded, RowCheck.Record(transaction: null, effect), cancellationToken).ConfigureAwait(false);

        if (combined is { IsProcedureCall: false })
        {
            var implicitTransaction = await CombinedWrite.TrySendAsync(checker, combined, locks, cancellationToken).ConfigureAwait(false);
            if (combined.WasSent)
                return implicitTransaction;
        }

        var hidden = await CommandTransaction.BeginAsync(command, cancellationToken).ConfigureAwait(false);
        if (hidden is null)
        {
            checker.Warnings.OnUnguardedSql();
            await checker.RecheckAsync(locks, effect, cancellationToken).ConfigureAwait(false);
            return null;
        }

        // Don't append the commit if the application has a command interceptor, which might append more SQL after it.
        var includesCommit = checker.Rows.Provider.CommitsInCommand && !checker.Interceptors.ForCommands && !hidden.Command.HasOutputParameter();

        hidden.State.DependOn(locks);
        var check = CheckTokensAsync(hidden.State, effect, steps, includesCommit, cancellationToken);
        var usesTransaction = await KeepOrDiscardAsync(hidden, check, cancellationToken).ConfigureAwait(false);
        if (!usesTransaction)
            return null;

        if (includesCommit)
            hidden.AppendCommit();
        else if (steps.HasFlag(FenceSteps.WatchForCommit))
            hidden.OnCommandMayEndIt();
        transactions.OnHiddenStarted(hidden);
        return hidden.State;
    }

    private Task<CheckResult> CheckTokensAsync(
        CheckedTransaction transaction, SqlEffect effect, FenceSteps steps, bool includesCommit, CancellationToken cancellationToken)
    {
        // CommandRules omits the idle limit only for a query, whose rows are streamed to the application.
        var isStreamed = !steps.HasFlag(FenceSteps.LimitIdleTime);
        if (!isStreamed)
            return CommitCheck.RunAsync(checker, transaction, effect, cancellationToken);

        // The application's code runs between the rows, so the commit doesn't follow immediately unless the command includes it.
        var check = RowCheck.Lock(transaction, effect) with { IsCommitNext = includesCommit };
        return checker.EnsureRowStateAsync(transaction.Locks, check, cancellationToken);
    }

    /// <summary>
    /// Awaits the check of a hidden transaction, and returns whether the command must run in it. The transaction is discarded if the check throws, or if the
    /// fence table can't be used.
    /// </summary>
    private async Task<bool> KeepOrDiscardAsync(CommandTransaction hidden, Task<CheckResult> check, CancellationToken cancellationToken)
    {
        var usesTransaction = false;
        try
        {
            var result = await check.ConfigureAwait(false);
            if (result == CheckResult.Superseded)
            {
                // A raw query can call a function that writes. In a read-only transaction, the database rejects that.
                var session = hidden.State.FindSession(connection.DbConnection)!;
                await checker.TransactionControl.MakeReadOnlyAsync(session, cancellationToken).ConfigureAwait(false);
                var superseded = hidden.State.Locks.First(held => !hidden.State.HasLockedRow(held));
                hidden.OnMadeReadOnly(checker.Rows.CreateRejection(superseded));
            }

            usesTransaction = result != CheckResult.Skipped;
            return usesTransaction;
        }
        finally
        {
            if (!usesTransaction)
                await hidden.DiscardAsync().ConfigureAwait(false);
        }
    }
}
