using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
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

    private string Place => $"{Connection.DataSource}\n{Connection.Database}\n{Table.Name}";

    /// <summary>Whether nothing can be committed anyway: on a replica, in a read-only transaction, or in one that has failed.</summary>
    public static bool CannotWrite(DbException failure) =>
        failure.SqlState is "25006" or "25P02" || failure.Data["Server Error Code"] is 1290 or 1836 || failure.Data["HelpLink.EvtID"] is "3906"
        || failure.Message.Contains("readonly database", StringComparison.Ordinal);

    /// <summary>The lease whose claim counts for this one.</summary>
    public HeldLock Latest(HeldLock held) => held.HasSuccessor && held.In(Place).Successor is { } successor ? Latest(successor) : held;

    public bool IsHeldBeside(HeldLock held, GuardedTransaction? transaction) => held.In(Place).IsHeldBeside(held, transaction);

    /// <summary>Whether the row has this lease. It waits for no transaction that shares the row.</summary>
    public Task<bool> IsClaimedAsync(HeldLock held, CancellationToken cancellationToken) =>
        FindAsync(new SqlSession(Connection), DatabaseProvider.FindClaim, held, cancellationToken);

    /// <summary>Raises the row in a statement that commits by itself.</summary>
    /// <exception cref="LockLostException">A later holder has raised it.</exception>
    public async Task RaiseAloneAsync(HeldLock held, CancellationToken cancellationToken)
    {
        var session = new SqlSession(Connection);
        await SucceedEndedAsync(held, session, cancellationToken).ConfigureAwait(false);
        if (!await FindAsync(session, Table.Database!.Alone(Table.Database.Guard), held, cancellationToken).ConfigureAwait(false))
            throw held.Claim.Refusal(Table);
        held.In(Place).NoteRaised(transaction: null);
    }

    /// <summary>Raises the row in a transaction, which holds it from then on.</summary>
    /// <inheritdoc cref="RaiseAloneAsync"/>
    public async Task RaiseAsync(HeldLock held, GuardedTransaction transaction, FencedTransaction session, CancellationToken cancellationToken)
    {
        await SucceedEndedAsync(held, session, cancellationToken).ConfigureAwait(false);
        if (await _tables.Fence.FindRefusedAsync(session, [held.Claim], cancellationToken).ConfigureAwait(false) is not null)
            throw held.Claim.Refusal(Table);
        transaction.NoteHeld(held);
        held.In(Place).NoteRaised(transaction);
    }

    /// <summary>Makes the next holder wait for the transaction. If the row lacks the claim, it is raised again, or refuses the lease.</summary>
    /// <inheritdoc cref="RaiseAloneAsync"/>
    public async Task HoldAsync(HeldLock held, GuardedTransaction transaction, FencedTransaction session, CancellationToken cancellationToken)
    {
        if (await FindAsync(session, Provider.ShareRow, held, cancellationToken).ConfigureAwait(false))
            transaction.NoteHeld(held);
        else
            await RaiseAsync(held, transaction, session, cancellationToken).ConfigureAwait(false);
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

    /// <summary>Whether a statement on the fence table would make the whole transaction fail, although the application only reads.</summary>
    public async Task<bool> IsReadOnlyAsync(GuardedTransaction transaction, SqlSession session, CancellationToken cancellationToken) =>
        transaction.IsReadOnly ??= Provider.FindReadOnly is { } query
            && await session.FindAsync(query, [], cancellationToken).ConfigureAwait(false) is not null;

    public Task DoomAsync(FencedTransaction session) => session.DoomAsync(Table.Dialect);

    // A lease that has never read cannot have seen stale data.
    private async Task SucceedEndedAsync(HeldLock held, SqlSession session, CancellationToken cancellationToken)
    {
        foreach (var ended in held.Earlier.Where(ended => Latest(ended) == ended))
        {
            if (!ended.WasRaised || !await FindAsync(session, Provider.ShareLaterRow, ended, cancellationToken).ConfigureAwait(false))
                ended.In(Place).Successor = held;
        }
    }

    private async Task<bool> FindAsync(SqlSession session, string statements, HeldLock held, CancellationToken cancellationToken) =>
        await Table.UseAsync(session, () => session.FindAsync(Table.Fill(statements), held.Claim.Values(Table), cancellationToken), cancellationToken)
            .ConfigureAwait(false) is not null;
}
