using System.Data;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>Records the tokens ahead of the first command: before a handler, before a transaction, and when the application opens the connection.</summary>
internal sealed class TokenRecorder(
    IRelationalConnection connection, FenceChecker checker, TransactionTracker transactions, ConnectionOpenTracker openTracker, PoolerWait pooler)
{
    /// <summary>
    /// Gets a value indicating whether a token must still be recorded in a database that allows only one writer, such as SQLite. Recording it would wait
    /// for any other transaction that writes.
    /// </summary>
    public bool NeedsDatabaseWriteLock => checker.Rows.Provider.HasOneWriter && GetUnrecordedLocks().Count > 0;

    /// <summary>Determines whether the tokens can be recorded outside of a <c>TransactionScope</c>, before the connection enlists in it.</summary>
    /// <remarks>
    /// Recording them needs a connection that isn't enlisted. If the scope was created before all locks, or the database was already used under a
    /// lock, the scope might be using the last connection in the pool. Opening another one could then block until it times out, so this method returns false.
    /// </remarks>
    public bool CanRecordBeforeScope(System.Transactions.Transaction scope)
    {
        var isEnlisted = scope.Equals(transactions.Latest?.Identity);
        if (isEnlisted || GetUnrecordedLocks().Count == 0)
            return false;

        var locks = HeldLock.FromCurrentFlow();
        var hasUsedDatabase = locks.Exists(static held => held.HasRead || held.WasRecorded);
        return !hasUsedDatabase && locks.Exists(held => held.Request.AmbientAtStart != scope);
    }

    /// <summary>Records the tokens for <see cref="DbContextFencingOptions.RecordTokenOnAcquire"/>. The connection must be open.</summary>
    /// <exception cref="LockLostException">A newer holder has recorded its token.</exception>
    public async Task RecordBeforeHandlerAsync(CancellationToken cancellationToken)
    {
        var locks = GetUnrecordedLocks();
        var transaction = transactions.GetCurrent();
        if (transaction is not null)
            transactions.DependOn(transaction, locks);

        // From now on, the handler can read through connections that the fence doesn't see.
        locks.ForEach(static held => held.OnRead());
        await checker.EnsureRowStateAsync(locks, RowCheck.Record(transaction, SqlEffect.Read), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Records the tokens before a transaction begins, so that its snapshot is created afterward and its rollback can't undo them.</summary>
    public async Task RecordBeforeTransactionAsync(CancellationToken cancellationToken)
    {
        if (connection.DbConnection.State != ConnectionState.Open)
            return;

        var locks = GetUnrecordedLocks();
        if (locks.Count == 0 || transactions.GetCurrent() is not null)
            return;

        try
        {
            await checker.EnsureRowStateAsync(locks, RowCheck.Record(transaction: null, SqlEffect.Read), cancellationToken).ConfigureAwait(false);
        }
        catch (LockLostException)
        {
            // EF Core would leave the connection open after an exception here. The next command finds the newer token again, and throws.
        }
    }

    /// <summary>Records the tokens after the application has opened the connection, because it can then read without EF Core.</summary>
    /// <exception cref="LockLostException">A newer holder has recorded its token, and the application has opened the connection without EF Core.</exception>
    public async Task RecordForApplicationAsync(CancellationToken cancellationToken)
    {
        // Nothing is recorded in a TransactionScope, because the driver might not have enlisted the connection yet.
        if (ApplicationTransactions.Ambient is null)
            await RecordAfterOpenAsync(cancellationToken).ConfigureAwait(false);

        checker.KnownRows.OnConnectionExposed(HeldLock.FromCurrentFlow());
    }

    private Task RecordAfterOpenAsync(CancellationToken cancellationToken)
    {
        var locks = GetUnrecordedLocks();
        if (locks.Count == 0)
            return Task.CompletedTask;
        if (openTracker.IsOpeningThroughEF)
            return RecordBeforeTransactionAsync(cancellationToken);

        if (!checker.Rows.Provider.AllowsCommandsWhileOpening)
        {
            var unrecorded = locks.Find(held => !checker.Rows.GetLeaseState(held).IsRecorded);
            unrecorded?.Request.WarnOnce(SqlServerLog.ConnectionOpenedBeforeToken, checker.Warnings.ContextName);
            return Task.CompletedTask;
        }

        // The caller is the driver's StateChange event, which is synchronous.
        return pooler.CheckSynchronouslyAsync(locks, RowCheck.Record(transaction: null, SqlEffect.Read), delay: null);
    }

    /// <summary>
    /// Returns the current locks whose tokens aren't known to be committed in the schema that this context uses. After <see cref="KnownRows"/> is cleared,
    /// that includes tokens that were already recorded.
    /// </summary>
    private LockSet GetUnrecordedLocks() =>
        HeldLock.FromCurrentFlow().FindAll(held => checker.KnownRows.GetState(held, transaction: null) == RowState.Unknown);
}
