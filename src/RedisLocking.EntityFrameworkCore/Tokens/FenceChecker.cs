using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>
/// Checks the fencing tokens of one context's locks against their rows in the fence table. For each <see cref="RowCheck"/>, it selects the locks that need a
/// database round trip, passes them to a <see cref="TokenComparison"/>, and handles database errors. The context's connection must be open.
/// </summary>
internal sealed class FenceChecker(IRelationalConnection connection, DbContextFencingOptions options, ApplicationInterceptors interceptors)
{
    private bool _hasSkippedCheck;
    private PauseProtection? _pauseProtection;

    /// <summary>Specifies why the fence table can't be used, so that a check is skipped.</summary>
    private enum SkipReason
    {
        None,

        /// <summary>The connection or its transaction can't commit any write.</summary>
        ReadOnly,

        /// <summary>The database has no fence table, so no holder can have recorded a token in it. The request might be about to migrate it.</summary>
        MissingTable,
    }

    public FenceRows Rows => field ??= new FenceRows(connection);

    public TransactionControl TransactionControl => field ??= new TransactionControl(connection);

    public KnownRows KnownRows { get; } = new(connection, interceptors);

    public FenceWarnings Warnings => field ??= new FenceWarnings(connection.Context, options.AnyContextRecordsTokenOnAcquire);

    public SnapshotWarning SnapshotWarning => field ??= new SnapshotWarning(this);

    public PauseProtection PauseProtection => _pauseProtection ??= new PauseProtection(connection, Rows, options.IdleLimit);

    public TerminationDetector Terminations => field ??= new TerminationDetector(connection, this);

    public ApplicationInterceptors Interceptors => interceptors;

    /// <summary>Gets a value indicating whether interceptors of the application can run between the check before a commit and that commit.</summary>
    public bool HasInterceptors => interceptors.ForCommands || interceptors.ForTransactions;

    /// <summary>Determines whether a command under the locks can be a <see cref="CombinedCommand"/>.</summary>
    public bool CanCombine(LockSet locks)
    {
        // An interceptor might change the command after it has been sent, or begin a transaction on the connection.
        if (!Rows.Provider.CommitsInCommand || interceptors.ForCommands || interceptors.ForConnections)
            return false;

        // With "Max Auto Prepare", Npgsql can corrupt the prepared statements of a connection if a statement fails repeatedly, as a combined one can.
        if (connection.DbConnection.ConnectionString.Contains("Prepare", StringComparison.OrdinalIgnoreCase))
            return false;

        // Multiple leases of one lock need multiple statements. A job records its token only once, and doesn't update its row with each write.
        return !locks.HasRepeatedNames && !locks.Exists(static held => held.Request.Kind == RequestKind.Job);
    }

    /// <summary>Brings the fence rows of the locks into the state that <paramref name="check"/> requires.</summary>
    /// <exception cref="LockLostException">A row has a newer token. If the check has a transaction, that transaction can commit nothing.</exception>
    public async Task<CheckResult> EnsureRowStateAsync(LockSet locks, RowCheck check, CancellationToken cancellationToken)
    {
        if (check.Transaction?.Rejection is { } previous)
            throw new LockLostException(previous.Name, previous.Message, previous);

        var transactionSession = check.Transaction?.FindSession(connection.DbConnection);

        // A completed transaction can commit nothing more, so there is nothing to protect.
        var hasTransactionEnded = check.Transaction is not null && transactionSession is null;
        if (hasTransactionEnded)
            return CheckResult.Passed;

        var session = transactionSession ?? new SqlSession(connection.DbConnection, check.EndedTransaction);
        session.CommandTimeout = connection.CommandTimeout;
        session.IsSynchronous = check.IsSynchronous;
        var comparison = new TokenComparison(this, session, check);
        try
        {
            return await CheckInBatchesAsync(locks, comparison, session, check, cancellationToken).ConfigureAwait(false);
        }
        catch (DbException failure) when (!check.IsGuard && TransactionControl.CannotWrite(failure) && !BecameReadOnlyAfterWrite(check, failure))
        {
            // Skipping is safe, because if the application's command writes, it fails with the same error.
            return MarkSkipped(comparison.Attempted, check, SkipReason.ReadOnly);
        }
        catch (DbException failure)
        {
            var neededServerConnection = Rows.Provider.HasPoolers && check.Transaction is not { SessionId: not null };
            FenceWarnings.OnStatementFailed(comparison.Attempted is [var first, ..] ? first : null, failure, neededServerConnection);
            throw;
        }
        catch (InvalidOperationException failure) when (!check.RequiresTable && Rows.IsMissingTable(failure))
        {
            return MarkSkipped(comparison.Attempted, check, SkipReason.MissingTable);
        }
        catch (ArgumentException failure) when (!check.IsGuard && transactionSession is not null && TransactionControl.IsImplicitCommit(failure))
        {
            // There is no transaction in which the rows could be locked, so only check the tokens.
            var withoutTransaction = RowCheck.Record(transaction: null, check.Effect) with { EndedTransaction = transactionSession.Transaction };
            return await EnsureRowStateAsync(locks, withoutTransaction, cancellationToken).ConfigureAwait(false);
        }
        catch (LockLostException rejection) when (transactionSession is not null)
        {
            // Abort the transaction, because the application might catch the exception and commit anyway.
            check.Transaction!.OnRejected(rejection);
            await TransactionControl.AbortAsync(check.Transaction, transactionSession).ConfigureAwait(false);
            throw;
        }
        finally
        {
            // An interceptor might use another context before the commit, so other transactions rely on the row lock from now on, instead of waiting.
            if (HasInterceptors)
                check.Transaction?.UpdateGate.Open();
        }
    }

    /// <summary>Checks the tokens in the database without a transaction, even if this context has already recorded them.</summary>
    public Task<CheckResult> RecheckAsync(LockSet locks, SqlEffect effect, CancellationToken cancellationToken)
    {
        KnownRows.Clear();
        return EnsureRowStateAsync(locks, RowCheck.Record(transaction: null, effect), cancellationToken);
    }

    /// <inheritdoc cref="PauseProtection.BeforeConnectionClosesAsync"/>
    public ValueTask BeforeConnectionClosesAsync() => _pauseProtection?.BeforeConnectionClosesAsync() ?? ValueTask.CompletedTask;

    // PostgreSQL lets a transaction become read-only after it has written. The failed check then aborts the transaction, and the commit would
    // discard its writes without an error, so the failure must reach the application.
    private bool BecameReadOnlyAfterWrite(RowCheck check, DbException failure)
    {
        var isCommitOfWrite = check.IsCommitNext && check.Effect.Writes();
        return isCommitOfWrite && !_hasSkippedCheck && failure.SqlState == TransactionControl.ReadOnlyTransaction;
    }

    private async Task<CheckResult> CheckInBatchesAsync(
        LockSet locks, TokenComparison comparison, SqlSession session, RowCheck check, CancellationToken cancellationToken)
    {
        if (check.Transaction is { } transaction)
            await transaction.WaitForRowUpdatesAsync(cancellationToken).ConfigureAwait(false);

        var isKnownToPass = !check.LocksRows && KnownRows.AreRecorded(locks, check.Transaction);
        while (!isKnownToPass && SelectNextBatch(locks, comparison.Attempted, check) is [_, ..] batch)
        {
            comparison.OnBatchSelected(batch);
            var reason = await FindSkipReasonAsync(session, check, cancellationToken).ConfigureAwait(false);
            if (reason != SkipReason.None)
                return MarkSkipped(comparison.Attempted, check, reason);

            // A combined command returns only after its query, for which the other contexts of the lease must not wait.
            var unrecorded = check is { Transaction: null, NextQuery: null } ? batch.FindAll(held => !Rows.GetLeaseState(held).IsRecorded) : [];
            using var turn = await RecordingTurn.TakeAsync(unrecorded, cancellationToken).ConfigureAwait(false);
            using var watch = Rows.WatchForPausedHolder(batch);
            await comparison.RunAsync(batch, cancellationToken).ConfigureAwait(false);
        }

        UnprotectedWrites.ThrowIfReadIsOutdated(locks, check);
        return comparison.Result;
    }

    // Sorting by name keeps two transactions with the same locks from deadlocking. If there are multiple leases of one lock, a batch has only the newest.
    // Recording its token can make it the successor of the older leases, which means that its token is checked instead of theirs.
    private LockSet SelectNextBatch(LockSet locks, LockSet attempted, RowCheck check)
    {
        var latest = locks.Sorted;
        if (latest.Exists(held => held.HasSuccessor))
            latest = [.. latest.Select(Rows.GetLatestSuccessor)];

        var pending = latest
            .Except(attempted)
            .FindAll(held => check.Transaction is null || !check.Transaction.HasLockedRowForNewerLease(held))
            .FindAll(held => KnownRows.GetState(held, check.Transaction) < check.RequiredState);
        return pending.HasRepeatedNames ? [.. pending.DistinctBy(held => held.Entry.Name)] : pending;
    }

    // On PostgreSQL, a failed statement aborts the application's transaction, so it must be known in advance whether the fence table can be used.
    private async Task<SkipReason> FindSkipReasonAsync(SqlSession session, RowCheck check, CancellationToken cancellationToken)
    {
        if (check.Transaction is not { CanUseFenceTable: false } transaction)
            return SkipReason.None;

        if (check.IsGuard)
        {
            transaction.OnStatementSent();
            transaction.OnTableAccessKnown(canUseFenceTable: true, transaction.SessionId);
            return SkipReason.None;
        }

        if (transaction.IsHidden)
        {
            // It's harmless if a hidden transaction is aborted, because the command then runs without it.
            transaction.OnTableAccessKnown(canUseFenceTable: true, sessionId: null);
            if (Rows.Provider.BeginWithDefaultsStatement is { } begin)
                session.PrependToNext(begin);
            return SkipReason.None;
        }

        // Omit the query before a commit to save a round trip. No check has been skipped, so the table was usable before the first command.
        // If a setting has made it unusable since then, the check fails, and so does the commit.
        if (check.IsCommitNext && !_hasSkippedCheck)
            return SkipReason.None;

        var (isReadOnly, lacksTable, sessionId) = await Rows.QueryTableAccessAsync(session, cancellationToken).ConfigureAwait(false);
        transaction.OnStatementSent();
        transaction.OnTableAccessKnown(canUseFenceTable: !isReadOnly && !lacksTable, sessionId);
        if (isReadOnly)
            return SkipReason.ReadOnly;

        var canSkipMissingTable = lacksTable && !check.RequiresTable;
        return canSkipMissingTable ? SkipReason.MissingTable : SkipReason.None;
    }

    /// <summary>Records that the check of the locks was skipped, and returns <see cref="CheckResult.Skipped"/>.</summary>
    private CheckResult MarkSkipped(LockSet locks, RowCheck check, SkipReason reason)
    {
        _hasSkippedCheck = true;
        foreach (var held in locks)
        {
            if (reason == SkipReason.MissingTable)
                Warnings.OnMissingTable(held, check.Effect);
            else if (!check.Effect.Writes() && !Rows.GetLeaseState(held).IsRecorded)
                held.OnUnprotectedRead();
        }

        // Don't try again before each later read. A commit still checks the row.
        if (!check.LocksRows)
            KnownRows.SetState(locks, RowState.Recorded, check.Transaction);
        return CheckResult.Skipped;
    }
}
