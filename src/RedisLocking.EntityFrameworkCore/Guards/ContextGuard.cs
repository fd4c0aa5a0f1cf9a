using Microsoft.EntityFrameworkCore;
using RedisLocking.EntityFrameworkCore.Tracking;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>Guards the transaction of a context, and makes what the context tracks as current as what it reads from then on.</summary>
internal static class ContextGuard
{
    public static async Task RunAsync(TransactionWatch watch, ILockLease lease, CancellationToken cancellationToken)
    {
        watch.ThrowIfFailed();
        try
        {
            var isFirst = watch.Passed.IsEmpty;
            await PassAsync(watch, lease, cancellationToken).ConfigureAwait(false);
            watch.History.IsGuarded = true;
            await SaveEarlierChangesAsync(watch, $"the guard of lock '{lease.Name}'", cancellationToken).ConfigureAwait(false);
            watch.Passed.Add(lease);
            await TrackedEntities.RefreshAsync(watch.History, watch.Saves.Saved, isFirst, cancellationToken).ConfigureAwait(false);
            await watch.Joined.RefreshAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            watch.Refuse(failure);
            watch.Scope?.Rollback();
            throw;
        }
    }

    /// <summary>Saves the changes that were made under an earlier lock of the transaction, because a reload would lose them.</summary>
    /// <exception cref="InvalidOperationException">There is no earlier lock, or a change was given up or would overwrite that of another transaction.</exception>
    public static async Task SaveEarlierChangesAsync(TransactionWatch watch, string before, CancellationToken cancellationToken)
    {
        if (TrackedEntities.Unsaved(watch.Context) is not [_, ..] unsaved)
            return;

        var refused = watch.Passed.IsEmpty ? unsaved : unsaved.FindAll(entry => watch.Saves.Abandoned.Contains(entry.Entity));
        if (refused.Count == 0)
            refused = await new StaleChanges(watch.History, unsaved, watch.Saves.Saved).FindAsync(cancellationToken).ConfigureAwait(false);
        if (refused.Count > 0)
        {
            throw new InvalidOperationException(
                $"{watch.Context.GetType().Name} has changes from before {before}: {TrackedEntities.Describe(refused)}. They may rest on data that an earlier holder has changed since, or be left from a failed save or a rollback. "
                + "Make them after the guard, or save or discard them before it.");
        }

        watch.Saves.NoteSaveOfGuard(unsaved);
        await watch.Context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Repeats the guards that a rollback to a savepoint has undone, because the caller still relies on them.</summary>
    public static async Task RepeatAsync(TransactionWatch watch, string savepoint, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var lease in watch.Passed.TakeAfter(savepoint))
            {
                await PassAsync(watch, lease, cancellationToken).ConfigureAwait(false);
                watch.Passed.Add(lease);
            }
        }
        catch (Exception failure)
        {
            watch.Refuse(failure);
            throw;
        }
    }

    private static async Task PassAsync(TransactionWatch watch, ILockLease lease, CancellationToken cancellationToken)
    {
        var fence = watch.Tables.Fence;

        // A limit that cannot be taken off again would end the next user of the pooled connection.
        var idleLimit = watch.RemoveAtEnd is null && watch.Tables.Provider.HasSessionIdleLimit ? null : DbContextFencingOptions.LimitFor(lease, watch.IdleLimit);
        if (watch.Local is null)
        {
            await PassInScopeAsync(watch, lease, idleLimit, cancellationToken).ConfigureAwait(false);
        }
        else if (idleLimit is { } limit)
        {
            var set = await fence.GuardAsync(watch.Local, lease, limit, cancellationToken).ConfigureAwait(false);
            if (watch.Tables.Provider.HasSessionIdleLimit)
                watch.RemoveAtEnd!(set);
        }
        else
        {
            await fence.GuardAsync(watch.Local, lease, cancellationToken).ConfigureAwait(false);
        }
    }

    // The driver keeps the physical connection for the scope, also while EF has closed it.
    private static async Task PassInScopeAsync(TransactionWatch watch, ILockLease lease, TimeSpan? idleLimit, CancellationToken cancellationToken)
    {
        var (database, fence) = (watch.Context.Database, watch.Tables.Fence);
        await database.OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await (idleLimit is { } limit ? fence.GuardAsync(watch.Connection, lease, limit, cancellationToken) : fence.GuardAsync(watch.Connection, lease, cancellationToken)).ConfigureAwait(false);
        }
        finally
        {
            await database.CloseConnectionAsync().ConfigureAwait(false);
        }
    }
}
