using System.Runtime.ExceptionServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.SetUp;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.EntityFrameworkCore.Tracking;

namespace RedisLocking.EntityFrameworkCore.Requests;

/// <summary>
/// Begins or joins the transaction of a <c>[Fenced]</c> handler. Unless the handler commits, its changes are removed from both the database and the context.
/// </summary>
internal static class TransactionRunner
{
    /// <summary>Runs the work in a transaction of the context.</summary>
    /// <param name="context">The context of the request's scope.</param>
    /// <param name="idleLimit">The value of <see cref="DbContextFencingOptions.IdleLimit"/>.</param>
    /// <param name="work">Guards the transaction, calls the handler, and commits.</param>
    /// <param name="cancellationToken">A token that cancels the start of the transaction.</param>
    public static async Task<TResult> RunAsync<TResult>(
        DbContext context, TimeSpan? idleLimit, Func<IFencedTransaction, Task<TResult>> work, CancellationToken cancellationToken)
    {
        var state = ContextSetUp.Require(context);
        var tables = LockingTables.Get(context);
        if (state.Watch is { HasHandler: true })
        {
            throw new InvalidOperationException(
                $"Two fenced handlers use one {context.GetType().Name} at the same time. Give each a separate scope, and register the context as scoped.");
        }

        var trackedBefore = TrackedEntities.ToEntitySet(context.ChangeTracker.Entries());
        IDbContextTransaction? begun = null;
        if (state.Transaction is null && Transaction.Current is null)
            begun = await BeginAsync(context, tables, cancellationToken).ConfigureAwait(false);

        var watch = state.StartWatch();
        var transaction = new HandlerTransaction(watch, begun, state.Outer);
        watch.HasHandler = true;
        watch.Saves.HasUndoneWrites = false;
        watch.IdleLimit = idleLimit ?? watch.IdleLimit;

        // An application can call IFencedWork directly, so this might be the only request in the async flow.
        var request = new RunningRequest(context.GetType().Name) { DatabaseState = watch };
        try
        {
            var result = await request.RunAsync(async () =>
            {
                await transaction.BeginAsync(cancellationToken).ConfigureAwait(false);
                return await new NoRetryExecutionStrategy(context).ExecuteAsync(() => work(transaction)).ConfigureAwait(false);
            }).ConfigureAwait(false);
            if (!transaction.HasCommitted && watch.Writes.HasWritten)
                RunningRequest.Innermost?.WarnOnce(FencingLog.WritesDiscarded, context.GetType().Name);
            return result;
        }
        catch (Exception failure) when (watch is { HasHandler: true, IsDisconnected: true, Leases.First: { } lease } && Outages.Find(failure) is { } outage)
        {
            // The commit wasn't sent, so the caller can safely retry the request.
            throw new LockUnavailableException(
                lease.Name, $"The transaction under lock '{lease.Name}' has lost its connection, and nothing is committed: {outage.Message}", failure);
        }
        finally
        {
            // A task that the handler hasn't awaited still references the request, and must not keep the context alive.
            request.DatabaseState = null;
            await transaction.EndAsync().ConfigureAwait(false);
            if (!transaction.HasCommitted || watch.Saves.HasUndoneWrites)
                await RestoreAsync(watch.History, only: transaction.HasCommitted ? null : trackedBefore).ConfigureAwait(false);
        }
    }

    // A retrying execution strategy can safely retry this call, because the handler hasn't run yet.
    private static async Task<IDbContextTransaction> BeginAsync(DbContext context, LockingTables tables, CancellationToken cancellationToken)
    {
        try
        {
            return await context.Database.BeginTransactionAsync(tables.Provider.IsolationLevel, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (Outages.Find(failure) is { } outage && outage != failure)
        {
            ExceptionDispatchInfo.Throw(outage);
            throw;
        }
    }

    // The caller might still reference the entities from before the handler, so they remain tracked. A failure here must not hide the handler's outcome.
    private static async Task RestoreAsync(TrackingHistory history, HashSet<object>? only)
    {
        var context = history.Context;
        try
        {
            if (only is { Count: 0 })
            {
                context.ChangeTracker.Clear();
            }
            else
            {
                var noRetry = new NoRetryExecutionStrategy(context);
                await noRetry.ExecuteAsync(() => TrackedEntities.ReloadAsync(history, only, CancellationToken.None)).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is not ObjectDisposedException)
        {
            context.ChangeTracker.Clear();
        }
    }
}
