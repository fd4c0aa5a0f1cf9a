using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Locks;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Reads, locks and updates the rows of the fence table, using the open connection of a context.</summary>
internal sealed class FenceRows(IRelationalConnection connection)
{
    private const int MaxRecordAttempts = 3;

    private readonly LockingTables _tables = LockingTables.Get(connection.Context);

    public DatabaseProvider Provider => _tables.Provider;

    public SqlTable Table => _tables.FenceTable;

    private DbConnection Connection => connection.DbConnection;

    private SqlDatabase Database => Table.Database!;

    public bool IsMissingTable(InvalidOperationException failure) => _tables.IsMissingTable(failure);

    public LeaseFenceState GetLeaseState(HeldLock held) => LeaseFenceState.GetOrCreate(held.Lease, Connection, Table);

    /// <summary>
    /// Returns the most recent successor of a lease, or the lease itself if it has none. A successor is a newer lease of the same lock and scope, with no
    /// other holder using the database in between. Its token is checked instead of the older lease's.
    /// </summary>
    public HeldLock GetLatestSuccessor(HeldLock held)
    {
        var successor = held.HasSuccessor ? GetLeaseState(held).Successor : null;
        return successor is null ? held : GetLatestSuccessor(HeldLock.From(successor));
    }

    /// <summary>
    /// Determines whether a transaction on another connection has written the row under the same lease. Such a transaction already blocks the next lock
    /// holder. Locking the row on this connection would also wait for it, which would deadlock the request.
    /// </summary>
    public bool IsWrittenByOther(HeldLock held) => GetLeaseState(held).GetOtherHolders(Connection).Any(holder => holder.IsExclusive);

    /// <summary>Determines whether a transaction of the lease on another connection has locked the row in any mode.</summary>
    public bool IsLockedByOther(HeldLock held) => GetLeaseState(held).GetOtherHolders(Connection).Length > 0;

    /// <summary>Determines whether the fence has locked the row for another connection of the lease, without the application requesting it.</summary>
    public bool IsLockedAutomaticallyByOther(HeldLock held) => GetLeaseState(held).GetOtherHolders(Connection).Any(holder => holder.IsAutomatic);

    /// <summary>Returns the locks for which <see cref="IsWrittenByOther"/> is true, unless the database server reports otherwise.</summary>
    /// <exception cref="LockLostException">The database server has terminated the other transaction.</exception>
    public async Task<LockSet> FindWrittenByOtherAsync(SqlSession session, LockSet locks, CancellationToken cancellationToken)
    {
        List<HeldLock> found = [];
        foreach (var held in locks.FindAll(IsWrittenByOther))
        {
            var holders = await GetLeaseState(held).ConfirmOtherHoldersAsync(session, Table, held.Entry.Name, cancellationToken).ConfigureAwait(false);
            if (holders.Exists(holder => holder.IsExclusive))
                found.Add(held);
        }

        return [.. found];
    }

    public SqlEffect GetEffect(string sql) => RawSql.GetEffect(sql, Database);

    public LockLostException CreateRejection(HeldLock held)
    {
        if (held.Lease is not LockLease { WasReleasedIntact: true })
            return held.Entry.CreateRejection(Table);

        return new LockLostException(
            held.Entry.Name,
            $"A write under lock '{held.Entry.Name}' was rejected because the lock was released before the write was committed, and another holder has "
            + "used it since. Commit before the release. If you acquire the lock in code, call RunLockedAsync, which holds it until the commit.");
    }

    /// <summary>Returns the locks whose rows have a newer token. The query doesn't wait for other transactions.</summary>
    public async Task<LockSet> FindSupersededAsync(SqlSession session, LockSet locks, CancellationToken cancellationToken)
    {
        var current = await FindLocksWithoutResultAsync(session, Database.FindNewerRow, locks, cancellationToken).ConfigureAwait(false);
        return locks.Except(current);
    }

    /// <summary>
    /// Compares each row with its lease's token, and returns the locks whose rows don't match. The matching rows are locked or updated if
    /// <paramref name="state"/> requires it.
    /// </summary>
    public Task<LockSet> FindMismatchedAsync(SqlSession session, LockSet locks, RowState state, CancellationToken cancellationToken)
    {
        var statements = state switch
        {
            RowState.Updated => Database.UpdateMatchingRow,
            RowState.Locked => Database.LockMatchingRow,
            _ => SqlDatabase.FindMatchingRow,
        };
        return FindLocksWithoutResultAsync(session, statements, locks, cancellationToken);
    }

    /// <summary>Locks or updates the rows like <see cref="FindMismatchedAsync"/>, but rejects a lost lease instead of waiting for a row.</summary>
    /// <exception cref="LockLostException">Another transaction has locked one of the rows.</exception>
    public async Task<LockSet> FindMismatchedWithoutWaitingAsync(
        SqlSession session, LockSet locks, RowState state, LockName lost, CancellationToken cancellationToken)
    {
        try
        {
            var statements = state == RowState.Updated ? Database.UpdateMatchingRowNoWait : Database.LockMatchingRowNoWait;
            return await FindLocksWithoutResultAsync(session, statements, locks, cancellationToken).ConfigureAwait(false);
        }
        catch (DbException failure) when (Database.IsRowLocked(failure))
        {
            // The driver's exception is omitted, because an execution strategy would treat it as transient.
            throw new LockLostException(lost, $"Work under lock '{lost}' was rejected because its lease is lost and another transaction uses the fence row.");
        }
    }

    /// <summary>Records the tokens, which locks the rows in a transaction. Returns the first lock whose row has a newer token, or null.</summary>
    public async Task<HeldLock?> RecordAsync(SqlSession session, LockSet locks, CombinedCommand? nextQuery, CancellationToken cancellationToken)
    {
        foreach (var held in locks)
            await LinkPreviousLeasesAsync(held, session, cancellationToken).ConfigureAwait(false);
        if (session is not FencedTransaction transaction)
            return await RecordWithAutocommitAsync(session, locks, nextQuery, cancellationToken).ConfigureAwait(false);

        var rejected = await _tables.Fence.RecordOrFindRejectedAsync(transaction, locks.Entries, cancellationToken).ConfigureAwait(false);
        return locks.Find(held => held.Entry == rejected);
    }

    /// <summary>Makes the database terminate the transaction if it's idle for too long. Returns an object that removes the limit when it's disposed.</summary>
    public async Task<IAsyncDisposable> LimitIdleTimeAsync(FencedTransaction session, TimeSpan limit, CancellationToken cancellationToken)
    {
        var idleLimit = new IdleLimit(Connection, session.Transaction);
        await idleLimit.SetAsync(session, Table, limit, cancellationToken).ConfigureAwait(false);
        return idleLimit;
    }

    /// <summary>Lets a newer holder of the locks identify the transaction, from the session's next command on, if the database supports that.</summary>
    public void Mark(SqlSession session, CheckedTransaction transaction, LockSet locks)
    {
        if (Provider.TerminatesPausedHolders)
            transaction.Marks.AppendTo(session, Table, locks.Sorted.Entries);
    }

    /// <inheritdoc cref="PausedHolderWatch.Start"/>
    public PausedHolderWatch? WatchForPausedHolder(LockSet locks) => PausedHolderWatch.Start(connection.Context, _tables, locks.Entries);

    /// <summary>Detects the conditions in which a statement on the fence table would abort the whole transaction.</summary>
    /// <returns>The conditions and the ID of the database session. If the provider has no such query, no condition is reported and the ID is null.</returns>
    public async Task<(bool IsReadOnly, bool LacksTable, object? SessionId)> QueryTableAccessAsync(SqlSession session, CancellationToken cancellationToken)
    {
        if (Provider.TableAccessQuery is not { } query)
            return default;

        var row = await session.FindAsync(Table.GetStatement(query), [], cancellationToken).ConfigureAwait(false);
        return row is [bool isReadOnly, bool lacksTable, var sessionId] ? (isReadOnly, lacksTable, sessionId) : default;
    }

    private async Task<HeldLock?> RecordWithAutocommitAsync(SqlSession session, LockSet locks, CombinedCommand? nextQuery, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                // The guard statements record a token, and return no row if the fence row has a newer one.
                var sender = nextQuery ?? session;
                var superseded = await FindLocksWithoutResultAsync(sender, Database.GuardWithAutocommit, locks, cancellationToken).ConfigureAwait(false);
                if (superseded.Count > 0 && nextQuery is not null)
                    await nextQuery.DiscardAsync().ConfigureAwait(false);
                return superseded.Count > 0 ? superseded[0] : null;
            }
            catch (DbException failure) when (attempt < MaxRecordAttempts && Database.IsConflict(failure))
            {
                // Another transaction has updated the row while this statement was waiting for it.
                var unrecorded = await FindLocksToRetryAsync(session, locks, cancellationToken).ConfigureAwait(false);
                if (unrecorded is null)
                    throw;
                locks = unrecorded;
            }
        }
    }

    // Omits the tokens that a parallel context of the same lease has recorded, because a retry could conflict with that lease's commits again. Returns null
    // if the conflict has aborted a transaction that the application began without EF Core.
    private async Task<LockSet?> FindLocksToRetryAsync(SqlSession session, LockSet locks, CancellationToken cancellationToken)
    {
        try
        {
            var query = Database.WithAutocommit(SqlDatabase.FindMatchingRow);
            return await FindLocksWithoutResultAsync(session, query, locks, cancellationToken).ConfigureAwait(false);
        }
        catch (DbException failure) when (failure.SqlState == TransactionControl.PostgreSqlFailedTransaction)
        {
            return null;
        }
    }

    // Makes this lease the successor of the previous leases of its scope, unless another holder has recorded a newer token in between. A lease whose token
    // was never recorded hasn't read anything, so it can't have seen stale data and needs no check.
    private async Task LinkPreviousLeasesAsync(HeldLock held, SqlSession session, CancellationToken cancellationToken)
    {
        var withoutSuccessor = held.PreviousLeases.Where(lease => GetLatestSuccessor(lease) == lease);
        foreach (var previous in withoutSuccessor)
        {
            var isSuperseded = false;
            if (previous.WasRecorded)
                isSuperseded = await HasResultAsync(session, Database.LockNewerRow, previous, cancellationToken).ConfigureAwait(false);
            if (!isSuperseded)
                GetLeaseState(previous).OnReplacedBy(held.Lease);
        }
    }

    private async Task<bool> HasResultAsync(SqlSession session, string query, HeldLock held, CancellationToken cancellationToken)
    {
        var missing = await FindLocksWithoutResultAsync(session, query, [held], cancellationToken).ConfigureAwait(false);
        return missing.Count == 0;
    }

    /// <summary>Runs the statements for each lock, and returns the locks for which they returned no row.</summary>
    private async Task<LockSet> FindLocksWithoutResultAsync(
        SqlSession session, string statements, LockSet locks, CancellationToken cancellationToken)
    {
        if (locks.Count == 0)
            return [];

        var entries = locks.Entries;
        var missing = await Table.UseAsync(session, () => Database.FindMissingAsync(session, statements, Table, entries, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        return missing.Count == locks.Count ? locks : [.. missing.Select(index => locks[index])];
    }
}
