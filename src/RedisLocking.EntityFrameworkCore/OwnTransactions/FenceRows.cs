using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>The statements on the fence table, for the open connection of a context.</summary>
/// <remarks>
/// A holder claims its row before it reads, and a transaction holds that row when it commits. So each commit of an earlier holder either comes
/// before the claim, and the new holder reads it, or finds the claim and is refused.
/// </remarks>
internal sealed class FenceRows(IRelationalConnection connection)
{
    private readonly LockingTables _tables = LockingTables.Of(connection.Context);

    public DatabaseProvider Provider => _tables.Provider;

    private DbConnection Connection => connection.DbConnection;

    private SqlTable Table => _tables.Fences;

    private SqlDatabase Database => Table.Database!;

    /// <summary>Whether nothing can be committed anyway: on a replica, in a read-only transaction, or in one that has failed.</summary>
    public static bool CannotWrite(DbException failure) =>
        failure.SqlState is "25006" or "25P02" || failure.Data["Server Error Code"] is 1290 or 1836 || failure.Data["HelpLink.EvtID"] is "3906"
        || failure.Message.Contains("readonly database", StringComparison.Ordinal);

    public bool LacksTable(InvalidOperationException failure) => failure.InnerException is DbException cause && Database.IsOtherTable(cause);

    /// <summary>Whether a statement of the application has committed, as a change of the schema does on MySQL.</summary>
    public bool HasEndedUnnoticed(ArgumentException failure) => failure.InnerException is DbException cause && Database.IsOutsideOfTransaction(cause);

    public DatabaseClaim ClaimOf(HeldLock held) => DatabaseClaim.Of(held.Lease, Connection, Table);

    /// <summary>The lease whose claim counts for this one.</summary>
    public HeldLock Latest(HeldLock held) => held.HasSuccessor && ClaimOf(held).Successor is { } successor ? Latest(HeldLock.Of(successor)) : held;

    /// <summary>
    /// Whether another transaction of the lease has raised the row. That transaction blocks the next holder. A check of the row on
    /// this connection would wait for it too, and so deadlock the request.
    /// </summary>
    public bool IsHeldBeside(HeldLock held) => ClaimOf(held).HoldersBeside(Connection).Any(holder => holder.IsExclusive);

    /// <summary>Returns the locks for which the server confirms <see cref="IsHeldBeside"/>.</summary>
    /// <exception cref="LockLostException">The server has ended the other transaction.</exception>
    public async Task<List<HeldLock>> FindHeldBesideAsync(SqlSession session, List<HeldLock> locks, CancellationToken cancellationToken)
    {
        List<HeldLock> found = [];
        foreach (var held in locks.Where(IsHeldBeside))
        {
            var holders = await ClaimOf(held).ConfirmHoldersBesideAsync(session, Table, held.Claim.Name, cancellationToken).ConfigureAwait(false);
            if (holders.Exists(holder => holder.IsExclusive))
                found.Add(held);
        }

        return found;
    }

    public SqlEffect EffectOf(string sql) => RawSql.EffectOf(sql, Database);

    public LockLostException Refusal(HeldLock held) => held.Claim.Refusal(Table);

    /// <summary>Whether a later lease has claimed the lock. It waits for no transaction.</summary>
    public async Task<bool> IsOvertakenAsync(SqlSession session, HeldLock held, CancellationToken cancellationToken) =>
        (await FindMissingAsync(session, Database.FindLaterRow, [held], cancellationToken).ConfigureAwait(false)).Count == 0;

    /// <summary>Returns the locks whose rows lack the claim.</summary>
    /// <param name="session">The transaction, or the connection.</param>
    /// <param name="locks">The locks.</param>
    /// <param name="holds">Whether the next holder must wait for the transaction. Otherwise this waits for no transaction that shares a row.</param>
    /// <param name="cancellationToken">Cancels the wait for a row.</param>
    public Task<List<HeldLock>> FindUnclaimedAsync(SqlSession session, List<HeldLock> locks, bool holds, CancellationToken cancellationToken) =>
        FindMissingAsync(session, holds ? Database.ShareRow : SqlDatabase.FindClaim, locks, cancellationToken);

    /// <summary>Raises the rows, which a transaction holds from then on. Returns the first lock that a later holder has claimed, or null.</summary>
    public async Task<HeldLock?> RaiseAsync(SqlSession session, List<HeldLock> locks, CancellationToken cancellationToken)
    {
        foreach (var held in locks)
            await SucceedEndedAsync(held, session, cancellationToken).ConfigureAwait(false);
        if (session is not FencedTransaction transaction)
            return (await FindMissingAsync(session, Database.Alone(Database.Guard), locks, cancellationToken).ConfigureAwait(false)).FirstOrDefault();

        var refused = await _tables.Fence.FindRefusedAsync(transaction, [.. locks.Select(held => held.Claim)], cancellationToken).ConfigureAwait(false);
        return locks.Find(held => held.Claim == refused);
    }

    public async Task<IAsyncDisposable> LimitIdleTimeAsync(FencedTransaction session, TimeSpan limit, CancellationToken cancellationToken)
    {
        var set = new IdleLimit(Connection, session.Transaction);
        await set.SetAsync(session, Table, limit, cancellationToken).ConfigureAwait(false);
        return set;
    }

    /// <summary>Whether the server still has a transaction. Only for a provider with <see cref="DatabaseProvider.EndsTransactionsUnnoticed"/>.</summary>
    public async Task<bool> IsInTransactionAsync(SqlSession session, CancellationToken cancellationToken)
    {
        try
        {
            await session.ExecuteAsync(Provider.Probe!, [], cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (DbException failure) when (Table.Database!.IsOutsideOfTransaction(failure))
        {
            return false;
        }
    }

    /// <summary>Finds what would make the whole transaction fail at a statement on the fence table.</summary>
    public async Task<(bool IsReadOnly, bool LacksTable, object? Session)> FindObstaclesAsync(SqlSession session, CancellationToken cancellationToken) =>
        Provider.FindObstacles is { } query
            && await session.FindAsync(Table.Fill(query), [], cancellationToken).ConfigureAwait(false) is [bool isReadOnly, bool lacksTable, var id]
            ? (isReadOnly, lacksTable, id)
            : default;

    public Task DoomAsync(FencedTransaction session) => session.DoomAsync(Table.Dialect);

    // A lease that has never read cannot have seen stale data.
    private async Task SucceedEndedAsync(HeldLock held, SqlSession session, CancellationToken cancellationToken)
    {
        foreach (var ended in held.Earlier.Where(ended => Latest(ended) == ended))
        {
            if (!ended.WasRaised || await FindMissingAsync(session, Database.ShareLaterRow, [ended], cancellationToken).ConfigureAwait(false) is [_])
                ClaimOf(ended).Successor = held.Lease;
        }
    }

    private async Task<List<HeldLock>> FindMissingAsync(SqlSession session, string statements, List<HeldLock> locks, CancellationToken cancellationToken)
    {
        if (locks.Count == 0)
            return [];

        FenceClaim[] claims = [.. locks.Select(held => held.Claim)];
        var missing = await Table.UseAsync(session, () => Database.FindMissingAsync(session, statements, Table, claims, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        return locks.FindAll(held => missing.Contains(held.Claim));
    }
}
