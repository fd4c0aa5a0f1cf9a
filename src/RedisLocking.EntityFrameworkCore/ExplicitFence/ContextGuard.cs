using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using RedisLocking.EntityFrameworkCore.Reloading;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.ExplicitFence;

/// <summary>
/// Guards the transaction of a context. A guard checks the fencing token of a lease inside the transaction, and then reloads the tracked entities, because
/// a previous lock holder might have changed their rows.
/// </summary>
/// <remarks>
/// The <em>watch</em> tracks the guards, saves and failures of the transaction. A change is <em>abandoned</em> if it remains from a failed save or a
/// rollback to a savepoint.
/// </remarks>
internal static class ContextGuard
{
    /// <summary>Checks the token of the lease, saves any changes that were made under the transaction's previous locks, and reloads the entities.</summary>
    /// <remarks>Any exception also fails the transaction, so that it can't be committed even if the application catches the exception.</remarks>
    public static async Task RunAsync(TransactionWatch watch, ILockLease lease, CancellationToken cancellationToken)
    {
        watch.ThrowIfFailed();
        try
        {
            var isFirstGuard = watch.Leases.IsEmpty;
            await CheckTokenAsync(watch, lease, cancellationToken).ConfigureAwait(false);
            watch.History.IsGuarded = true;
            await SavePendingChangesAsync(watch, $"the guard of lock '{lease.Name}'", cancellationToken).ConfigureAwait(false);
            watch.Leases.Add(lease);
            await TrackedEntities.ReloadForGuardAsync(watch.History, watch.Saves.Saved, isFirstGuard, cancellationToken).ConfigureAwait(false);
            await watch.Joined.RefreshAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            watch.ReplaceFailure(failure);
            watch.Scope?.Rollback();
            throw;
        }
    }

    /// <summary>Saves the changes that were made under a previous lock of the transaction, because a reload would discard them.</summary>
    /// <param name="watch">The watch of the transaction.</param>
    /// <param name="guardDescription">The description of the guard for the error message.</param>
    /// <param name="cancellationToken">Cancels the save.</param>
    /// <exception cref="InvalidOperationException">
    /// The transaction has no previous lock, or a change was abandoned or would overwrite a change of another transaction.
    /// </exception>
    public static async Task SavePendingChangesAsync(TransactionWatch watch, string guardDescription, CancellationToken cancellationToken)
    {
        if (TrackedEntities.GetUnsaved(watch.Context) is not [_, ..] unsaved)
            return;

        var rejected = await FindUnsafeChangesAsync(watch, unsaved, cancellationToken).ConfigureAwait(false);
        if (rejected.Count > 0)
        {
            throw new InvalidOperationException(
                $"{watch.Context.GetType().Name} has changes from before {guardDescription}: {TrackedEntities.Describe(rejected)}. "
                + "They might be based on data that a previous lock holder has since changed, or remain from a failed save or a rollback. "
                + "Make them after the guard, or save or discard them before it.");
        }

        watch.Saves.OnGuardSaving(unsaved);
        await watch.Context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Repeats the token checks that were undone by a rollback to a savepoint, because the caller still relies on them.</summary>
    public static async Task RestoreGuardsAsync(TransactionWatch watch, string savepoint, CancellationToken cancellationToken)
    {
        try
        {
            var undone = watch.Leases.RemoveAfter(savepoint);
            foreach (var lease in undone)
            {
                await CheckTokenAsync(watch, lease, cancellationToken).ConfigureAwait(false);
                watch.Leases.Add(lease);
            }
        }
        catch (Exception failure)
        {
            watch.ReplaceFailure(failure);
            throw;
        }
    }

    /// <summary>Returns the changes that a guard must not save.</summary>
    private static async Task<List<EntityEntry>> FindUnsafeChangesAsync(TransactionWatch watch, List<EntityEntry> unsaved, CancellationToken cancellationToken)
    {
        // Without a previous guard, none of the changes were made under a lock of this transaction.
        if (watch.Leases.IsEmpty)
            return unsaved;

        var abandoned = unsaved.FindAll(entry => watch.Saves.Abandoned.Contains(entry.Entity));
        if (abandoned.Count > 0)
            return abandoned;

        var staleChanges = new StaleChanges(watch.History, unsaved, watch.Saves.Saved);
        return await staleChanges.FindAsync(cancellationToken).ConfigureAwait(false);
    }

    private static async Task CheckTokenAsync(TransactionWatch watch, ILockLease lease, CancellationToken cancellationToken)
    {
        // The idle limit makes the database terminate an idle transaction. In some databases, it remains on the connection afterward. Set it there
        // only if it can be removed, because it would otherwise terminate the pooled connection for its next user.
        var staysOnConnection = watch.Tables.Provider.HasSessionIdleLimit;
        var canSetLimit = !staysOnConnection || watch.ScheduleIdleLimitRemoval is not null;
        var idleLimit = canSetLimit ? DbContextFencingOptions.GetIdleLimit(lease, watch.IdleLimit) : null;

        // In a TransactionScope, EF Core closes the connection between commands, so open it. The driver retains the physical connection for the scope.
        var database = watch.Context.Database;
        if (watch.DriverTransaction is null)
            await database.OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            FencedTransaction transaction = watch.DriverTransaction is null
                ? ScopeTransaction.Join(watch.Connection, lease.Name)
                : SqlFence.RequireOpen(watch.DriverTransaction, lease.Name);
            transaction.CommandTimeout = database.GetCommandTimeout();
            var limitRemover = await watch.Tables.Fence.GuardCoreAsync(transaction, lease, idleLimit, cancellationToken).ConfigureAwait(false);
            if (staysOnConnection && idleLimit is not null)
                watch.ScheduleIdleLimitRemoval!(limitRemover);
        }
        finally
        {
            if (watch.DriverTransaction is null)
                await database.CloseConnectionAsync().ConfigureAwait(false);
        }
    }
}
