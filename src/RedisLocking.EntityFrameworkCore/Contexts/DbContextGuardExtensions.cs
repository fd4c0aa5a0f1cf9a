using System.Transactions;
using Microsoft.EntityFrameworkCore;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Tables;

namespace RedisLocking;

/// <summary>Provides an extension method that guards the transaction of a <see cref="DbContext"/> with a lease.</summary>
public static class DbContextGuardExtensions
{
    /// <summary>
    /// Checks the fencing token of the lease in the context's transaction or <see cref="TransactionScope"/>, and reloads the tracked entities. Call this
    /// method before the queries that determine what is written. The context must have <c>AddFence</c> or <c>UseFencing</c>.
    /// </summary>
    /// <param name="context">The context. If its transaction is already guarded, this call first saves the pending changes.</param>
    /// <param name="lease">The lease that protects the writes.</param>
    /// <param name="cancellationToken">A token that cancels the wait for a previous transaction of the same lock.</param>
    /// <exception cref="LockLostException">The lease is lost, or a newer lock holder has recorded its fencing token.</exception>
    /// <exception cref="InvalidOperationException">The context has no fence, no transaction or no fence table, or it has unsaved changes.</exception>
    /// <exception cref="System.Data.Common.DbException">
    /// The database reported an error, such as a serialization failure (40001). Retry the transaction.
    /// </exception>
    /// <remarks>
    /// <para>
    /// If the lease is rejected, the transaction can't be committed, and the context rejects all commands until you dispose the transaction.
    /// </para>
    /// <para>
    /// Tracked entities are reloaded in place with their owned types and loaded navigations. The reload costs one query per entity type and navigation
    /// for every 1,000 entities, so use <c>AsNoTracking</c> for entities that you don't change.
    /// </para>
    /// <para>
    /// Unsaved changes from before the first guard of the transaction cause an <c>InvalidOperationException</c>. A later guard saves the changes, unless
    /// they remain from a failed save or a savepoint rollback, or would overwrite a change of another transaction. A change that EF Core hasn't detected is
    /// preserved, and causes the exception only if the reload would discard it.
    /// </para>
    /// </remarks>
    public static Task GuardAsync(this DbContext context, ILockLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(lease);
        _ = LockingTables.Get(context); // Throws if the model lacks the tables.
        var state = ContextState.From(context) ?? throw new InvalidOperationException(
            $"{context.GetType().Name} cannot guard a transaction with lock '{lease.Name}', because it has no fence. "
            + "Call UseFencing() where you build its options, or call AddFence and get the context from dependency injection.");
        var hasTransaction = state.Guarded is not null || context.Database.CurrentTransaction is not null || Transaction.Current is not null;
        if (!hasTransaction)
        {
            throw new InvalidOperationException(
                $"{context.GetType().Name} has no transaction to guard with lock '{lease.Name}'. "
                + "Call Database.BeginTransactionAsync() first, and commit after the writes. "
                + $"A TransactionScope needs {nameof(TransactionScopeAsyncFlowOption)}.{nameof(TransactionScopeAsyncFlowOption.Enabled)}.");
        }

        return ContextGuard.RunAsync(state, lease, cancellationToken);
    }
}
