using System.Data.Common;
using System.Runtime.ExceptionServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.OwnTransactions;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Tells the <see cref="ContextFence"/> of a context what EF does. A synchronous call blocks, because the fence is asynchronous.</summary>
internal sealed class OwnTransactionInterceptor : IDbCommandInterceptor, IDbTransactionInterceptor, IDbConnectionInterceptor
{
    public InterceptionResult<DbDataReader> ReaderExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result) =>
        Wait(BeforeAsync(command, eventData, default), result);

    public ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default) =>
        ThenAsync(BeforeAsync(command, eventData, cancellationToken), result);

    public InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result) =>
        Wait(BeforeAsync(command, eventData, default), result);

    public ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        ThenAsync(BeforeAsync(command, eventData, cancellationToken), result);

    public InterceptionResult<object> ScalarExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<object> result) =>
        Wait(BeforeAsync(command, eventData, default), result);

    public ValueTask<InterceptionResult<object>> ScalarExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<object> result, CancellationToken cancellationToken = default) =>
        ThenAsync(BeforeAsync(command, eventData, cancellationToken), result);

    public DbDataReader ReaderExecuted(DbCommand command, CommandExecutedEventData eventData, DbDataReader result)
    {
        FenceOf(eventData.Context)?.NoteReader(command, result);
        return result;
    }

    public ValueTask<DbDataReader> ReaderExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, DbDataReader result, CancellationToken cancellationToken = default) =>
        new(ReaderExecuted(command, eventData, result));

    public int NonQueryExecuted(DbCommand command, CommandExecutedEventData eventData, int result) => Wait(AfterAsync(command, eventData.Context), result);

    public ValueTask<int> NonQueryExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, int result, CancellationToken cancellationToken = default) =>
        ThenAsync(AfterAsync(command, eventData.Context), result);

    public object? ScalarExecuted(DbCommand command, CommandExecutedEventData eventData, object? result) =>
        Wait(AfterAsync(command, eventData.Context), result);

    public ValueTask<object?> ScalarExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, object? result, CancellationToken cancellationToken = default) =>
        ThenAsync(AfterAsync(command, eventData.Context), result);

    public InterceptionResult DataReaderClosing(DbCommand command, DataReaderClosingEventData eventData, InterceptionResult result) =>
        Wait(AfterReaderAsync(command, eventData), result);

    public ValueTask<InterceptionResult> DataReaderClosingAsync(DbCommand command, DataReaderClosingEventData eventData, InterceptionResult result) =>
        ThenAsync(AfterReaderAsync(command, eventData), result);

    public void CommandFailed(DbCommand command, CommandErrorEventData eventData) => CommandFailedAsync(command, eventData).GetAwaiter().GetResult();

    public Task CommandFailedAsync(DbCommand command, CommandErrorEventData eventData, CancellationToken cancellationToken = default) =>
        AfterAsync(command, eventData.Context, hasFailed: true);

    public void CommandCanceled(DbCommand command, CommandEndEventData eventData) => CommandCanceledAsync(command, eventData).GetAwaiter().GetResult();

    public Task CommandCanceledAsync(DbCommand command, CommandEndEventData eventData, CancellationToken cancellationToken = default) =>
        AfterAsync(command, eventData.Context, hasFailed: true);

    public InterceptionResult<DbTransaction> TransactionStarting(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result) =>
        Wait(FenceOf(eventData.Context)?.EndFinishedCommandAsync(), result);

    public ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result,
        CancellationToken cancellationToken = default) =>
        ThenAsync(FenceOf(eventData.Context)?.EndFinishedCommandAsync(), result);

    public InterceptionResult TransactionCommitting(DbTransaction transaction, TransactionEventData eventData, InterceptionResult result) =>
        Wait(FenceOf(eventData.Context)?.BeforeCommitAsync(default), result);

    public ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        ThenAsync(FenceOf(eventData.Context)?.BeforeCommitAsync(cancellationToken), result);

    public void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData) =>
        TransactionCommittedAsync(transaction, eventData).GetAwaiter().GetResult();

    public Task TransactionCommittedAsync(DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default) =>
        FenceOf(eventData.Context)?.AfterTransactionAsync() ?? Task.CompletedTask;

    public void TransactionFailed(DbTransaction transaction, TransactionErrorEventData eventData) => TransactionCommitted(transaction, eventData);

    public Task TransactionFailedAsync(DbTransaction transaction, TransactionErrorEventData eventData, CancellationToken cancellationToken = default) =>
        TransactionCommittedAsync(transaction, eventData, cancellationToken);

    public void RolledBackToSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        RolledBackToSavepointAsync(transaction, eventData).GetAwaiter().GetResult();

    public Task RolledBackToSavepointAsync(DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default) =>
        FenceOf(eventData.Context)?.AfterRollbackToSavepointAsync() ?? Task.CompletedTask;

    // A connection joins a TransactionScope when it opens. So it is opened once before, outside of the scope, for a claim that commits by itself.
    // EF does not close it again if an earlier user of a pooled context has left it open.
    public InterceptionResult ConnectionOpening(DbConnection connection, ConnectionEventData eventData, InterceptionResult result)
    {
        if (ToClaimBeforeScope(eventData.Context) is { } fence)
        {
            using var alone = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
            fence.ClaimBefore(static () => true);
            connection.Close();
        }

        return result;
    }

    public async ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        if (ToClaimBeforeScope(eventData.Context) is { } fence)
        {
            using var alone = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
            await fence.ClaimBeforeAsync(static () => Task.FromResult(true), cancellationToken).ConfigureAwait(false);
            await connection.CloseAsync().ConfigureAwait(false);
        }

        return result;
    }

    private static ContextFence? FenceOf(DbContext? context) => context is null ? null : ContextState.Of(context).Fence;

    private static ContextFence? ToClaimBeforeScope(DbContext? context) =>
        RunningRequest.Innermost is not null && ApplicationTransactions.Ambient is { } scope && FenceOf(context) is { } fence && fence.CanClaimBefore(scope)
            ? fence
            : null;

    private static T Wait<T>(Task? step, T result)
    {
        step?.GetAwaiter().GetResult();
        return result;
    }

    private static async ValueTask<T> ThenAsync<T>(Task? step, T result)
    {
        if (step is not null)
            await step.ConfigureAwait(false);
        return result;
    }

    private static async Task BeforeAsync(DbCommand command, CommandEventData eventData, CancellationToken cancellationToken)
    {
        if (eventData.Context is not { } context || ContextState.Of(context) is not { Fence: { } fence } state)
            return;

        var (facts, locks) = await fence.DescribeAsync(command, new(eventData.CommandSource, state.HasRawSql), state.IsHandedOut).ConfigureAwait(false);
        var writer = facts.HasLocks && fence.NeedsTheWriter ? ScopeContexts.FindWriterBeside(context) : null;
        var steps = CommandRules.Decide(facts with { HasWriterBeside = writer is not null });
        if (steps.HasFlag(FenceSteps.LeaveToWriter))
            writer!.NoteUse();
        try
        {
            await fence.BeforeCommandAsync(command, steps, locks, cancellationToken).ConfigureAwait(false);
        }
        catch (LockLostException refusal) when (eventData.CommandSource == CommandSource.SaveChanges)
        {
            // EF would put it into a DbUpdateException, which handlers take for a duplicate.
            context.SaveChangesFailed += Unwrap;
            throw;

            void Unwrap(object? sender, SaveChangesFailedEventArgs failed)
            {
                context.SaveChangesFailed -= Unwrap;
                if (failed.Exception.InnerException == refusal)
                    ExceptionDispatchInfo.Throw(refusal);
            }
        }
    }

    private static Task AfterAsync(DbCommand command, DbContext? context, bool hasFailed = false) =>
        FenceOf(context) is { } fence && fence.HasTransactionOf(command) ? fence.EndCommandAsync(hasFailed) : Task.CompletedTask;

    // The reader must be closed before the commit. EF closes it again, which has no effect.
    private static async Task AfterReaderAsync(DbCommand command, DataReaderClosingEventData eventData)
    {
        if (command.Transaction is null || FenceOf(eventData.Context) is not { } fence || !fence.HasTransactionOf(command))
            return;

        var hasFailed = true;
        try
        {
            await eventData.DataReader.CloseAsync().ConfigureAwait(false);
            hasFailed = false;
        }
        finally
        {
            await fence.EndCommandAsync(hasFailed).ConfigureAwait(false);
        }
    }
}
