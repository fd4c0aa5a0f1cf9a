using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Answers;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.EntityFrameworkCore.Tracking;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Requests;

/// <summary>
/// The transaction of a fenced handler. If the application has begun one before the lock, the handler runs in a savepoint of it. That
/// commit may follow the release of the lock, because the fence row keeps the next holder waiting.
/// </summary>
/// <param name="watch">The watch of the transaction.</param>
/// <param name="begun">The transaction, if it was begun for the handler.</param>
/// <param name="outer">The transaction of the context. Null in a scope.</param>
internal sealed class HandlerTransaction(TransactionWatch watch, IDbContextTransaction? begun, OuterTransaction? outer)
    : IFencedTransaction, IAnswerMarker, IJoinsTransactions
{
    private const string Savepoint = "fenced_handler", FailedTransaction = "25P02";

    private IDbContextTransaction? _joined;
    private AnswerToKeep? _mark;
    private bool _isProven;

    public bool HasCommitted { get; private set; }

    public bool IsJoined => begun is null;

    private DbContext Context => watch.Context;

    private string Name => Context.GetType().Name;

    private bool IsProvenBySavepoint => begun is not null && watch.Tables.Provider.ReleasesSavepoints;

    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        watch.ThrowIfFailed();
        watch.Writes.Begin(isBegunForHandler: begun is not null);
        if (IsProvenBySavepoint)
            await SetSavepointAsync(cancellationToken).ConfigureAwait(false);
        if (begun is not null || outer is null)
            return;

        // The guard would save these changes inside the savepoint, where a failure of the handler would undo them.
        if (!watch.Passed.IsEmpty)
            await ContextGuard.SaveEarlierChangesAsync(watch, "the guard of a fenced request", cancellationToken).ConfigureAwait(false);
        await outer.CreateSavepointAsync(Savepoint, cancellationToken).ConfigureAwait(false);
        _joined = outer.Inner;
    }

    public Task GuardAsync(ILockLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        return ContextGuard.RunAsync(watch, lease, cancellationToken);
    }

    public Task MarkAsync(AnswerToKeep outcomeUnknown, CancellationToken cancellationToken) => OrFailAsync(async () =>
    {
        await FindRecordAsync(outcomeUnknown, cancellationToken).ConfigureAwait(false);
        _mark = outcomeUnknown;
    });

    public Task KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default) => OrFailAsync(async () =>
    {
        await ProveAsync().ConfigureAwait(false);
        if (_mark is null)
            await FindRecordAsync(answer, cancellationToken).ConfigureAwait(false);
        await watch.Tables.AnswersOn(watch.Connection).KeepAsync(watch.Local!, answer, cancellationToken).ConfigureAwait(false);
        _mark = null;
    });

    public Task CommitAsync() => OrFailAsync(async () =>
    {
        ThrowIfUnfinished();
        var unsaved = TrackedEntities.Unsaved(Context).FindAll(entry => !watch.Saves.Abandoned.Contains(entry.Entity));
        await ProveAsync().ConfigureAwait(false);
        if (_mark is not null)
            await BegunRecord.ClearAsync(watch, _mark).ConfigureAwait(false);
        watch.HasHandler = false;
        try
        {
            await (begun?.CommitAsync(CancellationToken.None) ?? _joined?.ReleaseSavepointAsync(Savepoint, CancellationToken.None) ?? Task.CompletedTask)
                .ConfigureAwait(false);
        }
        catch (DbException failure) when (failure is { IsTransient: false, SqlState: not FailedTransaction } && watch.Connection.State != ConnectionState.Open)
        {
            throw new CommitInterruptedException(Name, failure);
        }

        HasCommitted = true;
        watch.History.LeftUnsaved.Add(unsaved, areDiscarded: watch.Saves.HasUndoneWrites);
    });

    /// <summary>Undoes what the handler has written, unless it was committed. Never throws, because that would hide the handler's outcome.</summary>
    public async Task EndAsync()
    {
        watch.HasHandler = false;
        watch.Savepoints.Clear();
        if (begun is not null)
            await DisposeAsync(begun).ConfigureAwait(false);
        else if (HasCommitted)
            watch.Passed.NoteReleased(Savepoint);
        else
            await LeaveJoinedAsync().ConfigureAwait(false);
    }

    private async Task DisposeAsync(IDbContextTransaction transaction)
    {
        try
        {
            await transaction.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is InvalidOperationException || Outages.Find(failure) is not null)
        {
            // The rollback has failed, and EF still has the transaction. When the connection closes, the server rolls back.
            await Context.Database.UseTransactionAsync(null).ConfigureAwait(false);
            await Context.Database.CloseConnectionAsync().ConfigureAwait(false);
            await watch.Connection.CloseAsync().ConfigureAwait(false);
        }
    }

    private async Task LeaveJoinedAsync()
    {
        // The savepoint takes the handler's guards and saves with it. Older changes were saved before it.
        watch.Passed.TakeAfter(Savepoint);
        watch.Saves.RollBackTo(Savepoint);
        try
        {
            watch.Scope?.Rollback();

            // The owner may still commit through the driver. But after a refused guard, the rollback would revive the transaction on PostgreSQL.
            if (_joined is not null && watch.Failure is null or InvalidOperationException)
                await _joined.RollbackToSavepointAsync(Savepoint).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            watch.Fail(failure);
        }
    }

    private void ThrowIfUnfinished()
    {
        if (watch.Savepoints.Count > 0)
            throw new InvalidOperationException($"A fenced handler has returned without ending a transaction that it began on {Name}. Commit it, or dispose it.");

        if (!watch.Saves.HasUndoneWrites && watch.History.Lost.FindChange() is { } lost)
            throw new InvalidOperationException($"A fenced handler has returned with a change that {Name} cannot save. {lost}");
    }

    private Task FindRecordAsync(AnswerToKeep answer, CancellationToken cancellationToken) => begun is null
        ? throw new InvalidOperationException(
            $"An [Idempotent] endpoint that is [Fenced<{Name}>] must commit before it answers, but a transaction was begun before it. "
            + "Remove that transaction, or begin it inside the handler.")
        : BegunRecord.WriteAsync(watch, answer, cancellationToken);

    // A command that EF did not send may have ended the transaction, and the commit would report no error. Only the one that was begun for the
    // handler has its savepoint.
    private async Task ProveAsync()
    {
        if (_isProven)
            return;

        _isProven = true;
        if (!IsProvenBySavepoint)
        {
            if (watch.Tables.Provider.Probe is not null)
                await watch.ProbeAsync().ConfigureAwait(false);
            return;
        }

        try
        {
            await ReleaseSavepointAsync().ConfigureAwait(false);
        }
        catch (DbException failure) when (!failure.IsTransient && watch.Connection.State == ConnectionState.Open)
        {
            throw watch.RolledBack(failure);
        }
    }

    // Npgsql sends its savepoint with the next command. MySql.Data has no methods for savepoints.
    private Task SetSavepointAsync(CancellationToken cancellationToken) => watch.Local!.SupportsSavepoints
        ? watch.Local.SaveAsync(Savepoint, cancellationToken)
        : new SqlSession(watch.Connection, watch.Local).ExecuteAsync($"SAVEPOINT {Savepoint}", [], cancellationToken);

    private Task ReleaseSavepointAsync() => watch.Local!.SupportsSavepoints
        ? watch.Local.ReleaseAsync(Savepoint, CancellationToken.None)
        : new SqlSession(watch.Connection, watch.Local).ExecuteAsync($"RELEASE SAVEPOINT {Savepoint}", [], CancellationToken.None);

    private async Task OrFailAsync(Func<Task> act)
    {
        watch.ThrowIfFailed();
        try
        {
            await act().ConfigureAwait(false);
        }
        catch (DbException failure) when (failure.SqlState == FailedTransaction)
        {
            var rolledBack = watch.RolledBack(failure);
            watch.Refuse(rolledBack);
            throw rolledBack;
        }
        catch (Exception failure)
        {
            watch.Refuse(failure);
            throw;
        }
    }
}
