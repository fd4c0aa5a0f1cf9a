using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.EntityFrameworkCore.Reloading;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Guards the transaction of a context. A guard checks the fencing token of a lease inside the transaction, and then reloads the tracked entities, because
/// a previous lock holder might have changed their rows.
/// </summary>
/// <remarks>
/// A change is <em>abandoned</em> if it remains from a failed save or a rollback to a savepoint.
/// </remarks>
internal static class ContextGuard
{
    /// <summary>Checks the token of the lease, saves any changes that were made under the transaction's previous locks, and reloads the entities.</summary>
    /// <remarks>Any exception also fails the transaction, so that it can't be committed even if the application catches the exception.</remarks>
    public static async Task RunAsync(GuardedTransaction guarded, ILockLease lease, CancellationToken cancellationToken)
    {
        guarded.ThrowIfFailed();
        try
        {
            var isFirstGuard = guarded.Leases.IsEmpty;
            await CheckTokenAsync(guarded, lease, cancellationToken).ConfigureAwait(false);
            guarded.History.OnGuarded();
            await SavePendingChangesAsync(guarded, $"the guard of lock '{lease.Name}'", cancellationToken).ConfigureAwait(false);
            guarded.Leases.Add(lease);
            await TrackedEntities.ReloadForGuardAsync(guarded.History, guarded.Saves.Saved, isFirstGuard, cancellationToken).ConfigureAwait(false);
            await guarded.Joined.RefreshAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            guarded.ReplaceFailure(failure);
            guarded.Scope?.Rollback();
            throw;
        }
    }

    /// <summary>Saves the changes that were made under a previous lock of the transaction, because a reload would discard them.</summary>
    /// <param name="guarded">The guarded transaction.</param>
    /// <param name="guardDescription">The description of the guard for the error message.</param>
    /// <param name="cancellationToken">Cancels the save.</param>
    /// <exception cref="InvalidOperationException">
    /// The transaction has no previous lock, or a change was abandoned or would overwrite a change of another transaction.
    /// </exception>
    public static async Task SavePendingChangesAsync(GuardedTransaction guarded, string guardDescription, CancellationToken cancellationToken)
    {
        if (TrackedEntities.GetUnsaved(guarded.Context) is not [_, ..] unsaved)
            return;

        var rejected = await FindUnsafeChangesAsync(guarded, unsaved, cancellationToken).ConfigureAwait(false);
        if (rejected.Count > 0)
        {
            throw new InvalidOperationException(
                $"{guarded.Context.GetType().Name} has changes from before {guardDescription}: {TrackedEntities.Describe(rejected)}. "
                + "They might be based on data that a previous lock holder has since changed, or remain from a failed save or a rollback. "
                + "Make them after the guard, or save or discard them before it.");
        }

        guarded.Saves.OnGuardSaving(unsaved);
        await guarded.Context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Repeats the token checks that were undone by a rollback to a savepoint, because the caller still relies on them.</summary>
    public static async Task RestoreGuardsAsync(GuardedTransaction guarded, string savepoint, CancellationToken cancellationToken)
    {
        try
        {
            var undone = guarded.Leases.RemoveAfter(savepoint);
            foreach (var lease in undone)
            {
                await CheckTokenAsync(guarded, lease, cancellationToken).ConfigureAwait(false);
                guarded.Leases.Add(lease);
            }
        }
        catch (Exception failure)
        {
            guarded.ReplaceFailure(failure);
            throw;
        }
    }

    /// <summary>Returns the changes that a guard must not save.</summary>
    private static async Task<List<EntityEntry>> FindUnsafeChangesAsync(
        GuardedTransaction guarded, List<EntityEntry> unsaved, CancellationToken cancellationToken)
    {
        // Without a previous guard, none of the changes were made under a lock of this transaction.
        if (guarded.Leases.IsEmpty)
            return unsaved;

        var abandoned = unsaved.FindAll(entry => guarded.Saves.Abandoned.Contains(entry.Entity));
        if (abandoned.Count > 0)
            return abandoned;

        var staleChanges = new StaleChanges(guarded.History, unsaved, guarded.Saves.Saved);
        return await staleChanges.FindAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns the idle time after which the database must terminate the transaction, or null to leave that setting unchanged.</summary>
    private static TimeSpan? SelectIdleLimit(GuardedTransaction guarded, ILockLease lease)
    {
        // On MySQL, the limit remains on the connection, and costs two round trips. Only the first guard sets it, and only if it can be removed, because it
        // would otherwise terminate the pooled connection for its next user.
        var canSetSessionLimit = guarded.Leases.IsEmpty && guarded.ScheduleIdleLimitRemoval is not null;
        if (guarded.Tables.Provider.HasSessionIdleLimit && !canSetSessionLimit)
            return null;

        if (guarded.IdleLimit is { } configured)
            return configured == Timeout.InfiniteTimeSpan ? null : configured;

        return RunningRequest.Innermost is null ? null : DefaultIdleLimits.FindForHandler(lease.Flatten());
    }

    private static async Task CheckTokenAsync(GuardedTransaction guarded, ILockLease lease, CancellationToken cancellationToken)
    {
        var idleLimit = SelectIdleLimit(guarded, lease);

        // In a TransactionScope, EF Core closes the connection between commands, so open it. The driver retains the physical connection for the scope.
        var database = guarded.Context.Database;
        if (guarded.DriverTransaction is null)
            await database.OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            FencedTransaction transaction = guarded.DriverTransaction is null
                ? ScopeTransaction.Join(guarded.Connection, lease.Name)
                : SqlFence.RequireOpen(guarded.DriverTransaction, lease.Name);
            transaction.CommandTimeout = database.GetCommandTimeout();

            var entries = FenceEntry.From(lease);
            if (guarded.NeedsMarks)
                guarded.Marks.AppendTo(transaction, guarded.Tables.FenceTable, entries);

            using var watch = PausedHolderWatch.Start(guarded.Context, guarded.Tables, entries);
            var limitRemover = await guarded.Tables.Fence.GuardCoreAsync(transaction, lease, idleLimit, cancellationToken).ConfigureAwait(false);
            if (guarded.Tables.Provider.HasSessionIdleLimit && idleLimit is not null)
                guarded.ScheduleIdleLimitRemoval!(limitRemover);
        }
        finally
        {
            if (guarded.DriverTransaction is null)
                await database.CloseConnectionAsync().ConfigureAwait(false);
        }
    }
}
