using System.Transactions;
using Microsoft.EntityFrameworkCore;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.EntityFrameworkCore.Tables;

namespace RedisLocking;

/// <summary>Guards the transaction of a <see cref="DbContext"/> with a lease.</summary>
public static class DbContextGuardExtensions
{
    /// <summary>
    /// Lets the context's transaction or <see cref="TransactionScope"/> continue if no later holder of the lock has written, and reloads the
    /// entities that the context tracks. Call it before the queries that decide what is written. The model needs <c>AddLockingTables</c>.
    /// </summary>
    /// <param name="context">The context. If its transaction is already guarded, this call first saves the pending changes.</param>
    /// <param name="lease">The lease for the writes.</param>
    /// <param name="cancellationToken">Cancels the wait for an earlier transaction of the same lock.</param>
    /// <exception cref="LockLostException">The lease is lost, or a later one has written.</exception>
    /// <exception cref="InvalidOperationException">There is no transaction, the context has unsaved changes, or the fence table is missing.</exception>
    /// <exception cref="System.Data.Common.DbException">The database's own error, such as a serialization failure (40001). Run the transaction again.</exception>
    /// <remarks>If the lease is refused, the transaction commits nothing, and the context refuses work until you dispose the transaction.</remarks>
    public static Task GuardAsync(this DbContext context, ILockLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(lease);
        _ = LockingTables.Of(context);
        if (ContextState.Of(context).Watch is null && context.Database.CurrentTransaction is null && Transaction.Current is null)
        {
            throw new InvalidOperationException(
                $"{context.GetType().Name} has no transaction to guard with lock '{lease.Name}'. Call Database.BeginTransactionAsync() first, and commit after the writes. "
                + $"A TransactionScope needs {nameof(TransactionScopeAsyncFlowOption)}.{nameof(TransactionScopeAsyncFlowOption.Enabled)}.");
        }

        return ContextGuard.RunAsync(ContextState.Of(context).StartWatch(), lease, cancellationToken);
    }
}
