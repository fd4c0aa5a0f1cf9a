using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Claims and holds the rows of locks for one context. The connection must be open.</summary>
/// <remarks>The row alone decides. A lease that is lost may still write, as long as no later holder has claimed the row.</remarks>
/// <param name="connection">The connection of the context.</param>
/// <param name="idleLimit">The option of that name.</param>
internal sealed class LockClaims(IRelationalConnection connection, TimeSpan? idleLimit)
{
    // What this context has seen since it can last have moved, and in which transaction. Two contexts with one connection string can still be
    // in different schemas, so each looks for itself.
    private readonly Dictionary<HeldLock, (GuardedTransaction? Transaction, bool IsHeld)> _seen = [];
    private (string?, string, string) _place;
    private bool _hasMetObstacle;

    public FenceRows Rows => field ??= new FenceRows(connection);

    /// <summary>Whether the application has had the connection since it was opened, and may have read in a place that EF does not know.</summary>
    public bool WasHandedOut { get; set; }

    /// <summary>Whether the context may read under the lock. A claim in a transaction counts only in that one, because it can be rolled back.</summary>
    public bool IsClaimed(HeldLock held, GuardedTransaction? transaction)
    {
        ForgetIfMoved();
        return _seen.TryGetValue(held, out var seen) && (seen.Transaction is null || seen.Transaction == transaction);
    }

    /// <summary>Call it when the context may now be in another schema or database, or may have lost its rows.</summary>
    public void Forget() => _seen.Clear();

    /// <summary>Refuses the writes of earlier holders from now on. Call it before a read.</summary>
    /// <exception cref="LockLostException">A later holder has claimed a lock.</exception>
    public Task ClaimAsync(IEnumerable<HeldLock> locks, GuardedTransaction? transaction, SqlEffect effect, CancellationToken cancellationToken) =>
        CheckAsync(locks, new Check(transaction, effect, Holds: false, IsCommitNext: false), cancellationToken);

    /// <summary>The same, for a synchronous event of the driver. It needs no further thread, of which a burst of requests could leave none.</summary>
    public Task ClaimInEventAsync(List<HeldLock> locks) =>
        CheckAsync(locks, new Check(null, SqlEffect.Read, Holds: false, IsCommitNext: false, Blocks: true), CancellationToken.None);

    /// <summary>Lets the transaction commit if no later holder has claimed a lock, and makes the next holder wait for it.</summary>
    /// <param name="locks">The locks.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="effect">What comes next.</param>
    /// <param name="isCommitNext">Whether no code of the application runs before the commit. Only then is the default idle limit harmless.</param>
    /// <param name="cancellationToken">Cancels the wait for a claim.</param>
    /// <returns>False if the database can only be read, or has no fence table.</returns>
    /// <exception cref="LockLostException">The transaction can commit nothing.</exception>
    public Task<bool> HoldAsync(
        IEnumerable<HeldLock> locks, GuardedTransaction transaction, SqlEffect effect, bool isCommitNext, CancellationToken cancellationToken) =>
        CheckAsync(locks, new Check(transaction, effect, Holds: true, isCommitNext), cancellationToken);

    /// <summary>The same, for <c>GetDbTransaction</c>, which is synchronous too.</summary>
    public Task HoldInCallAsync(IEnumerable<HeldLock> locks, GuardedTransaction transaction) =>
        CheckAsync(locks, new Check(transaction, SqlEffect.RawQuery, Holds: true, IsCommitNext: false, Blocks: true), CancellationToken.None);

    // An application can move a context to the database of another tenant, through EF or through the driver.
    private void ForgetIfMoved()
    {
        var open = connection.DbConnection;
        var place = open.State == ConnectionState.Open ? (connection.ConnectionString, open.ConnectionString, open.Database) : _place;
        if (place != _place)
            Forget();
        _place = place;
    }

    private async Task<bool> CheckAsync(IEnumerable<HeldLock> locks, Check check, CancellationToken cancellationToken)
    {
        if (check.Transaction?.Refusal is { } earlier)
            throw new LockLostException(earlier.Name, earlier.Message, earlier);

        var open = check.Transaction?.SessionOn(connection.DbConnection);
        if (open is null && check.Transaction is not null)
            return true;

        var session = open ?? new SqlSession(connection.DbConnection, check.Ended);
        (session.CommandTimeout, session.Blocks) = (connection.CommandTimeout, check.Blocks);
        HashSet<HeldLock> done = [];
        try
        {
            while (Next(locks, done, check) is [_, ..] next)
            {
                done.UnionWith(next);
                if (open is not null && await FindObstacleAsync(open, check, cancellationToken).ConfigureAwait(false) is { } lacksTable)
                    return NoteObstacle(done, check, lacksTable);
                await CheckRowsAsync(next, session, check, cancellationToken).ConfigureAwait(false);
            }

            return true;
        }
        catch (DbException failure) when (FenceRows.CannotWrite(failure))
        {
            return NoteObstacle(done, check, lacksTable: false); // The command of the application reads, or reports the error itself.
        }
        catch (DbException failure) when (LimitWarnings.FindRemedy(failure) is { } remedy)
        {
            done.FirstOrDefault()?.Request.WarnOnce(FencingLog.StatementFailed, remedy);
            throw;
        }
        catch (InvalidOperationException failure) when (check.Effect != SqlEffect.Write && Rows.LacksTable(failure))
        {
            return NoteObstacle(done, check, lacksTable: true);
        }
        catch (ArgumentException failure) when (open is not null && Rows.HasEndedUnnoticed(failure))
        {
            return await CheckAsync(locks, new Check(null, check.Effect, Holds: false, IsCommitNext: false, open.Transaction), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (LockLostException refusal) when (open is not null)
        {
            check.Transaction!.Refusal = refusal;
            await check.Transaction.RemoveIdleLimitAsync().ConfigureAwait(false);
            await Rows.DoomAsync(open).ConfigureAwait(false);
            throw;
        }
    }

    // Two transactions with the same locks must not wait for each other. Of two leases the later is first, because it may take the other's place.
    private List<HeldLock> Next(IEnumerable<HeldLock> locks, HashSet<HeldLock> done, Check check) =>
    [
        .. locks.OrderBy(held => held.Claim.Name.Value, StringComparer.Ordinal).ThenByDescending(held => held.Claim.Token.Value)
            .Select(held => Rows.Latest(held))
            .Where(held => !done.Contains(held) && check.Transaction?.HasReplaced(held) is not true)
            .Where(held => !IsClaimed(held, check.Transaction) || (check.Holds && _seen[held] != (check.Transaction, IsHeld: true)))
            .DistinctBy(held => held.Claim.Name),
    ];

    private async Task CheckRowsAsync(List<HeldLock> locks, SqlSession session, Check check, CancellationToken cancellationToken)
    {
        // Not every database can be asked whether the other transaction is still open.
        foreach (var held in await Rows.FindHeldBesideAsync(session, locks, cancellationToken).ConfigureAwait(false))
        {
            locks.Remove(held);
            if ((check.Holds || check.Effect.Writes()) && await Rows.IsOvertakenAsync(session, held, cancellationToken).ConfigureAwait(false))
                Refuse(held);
        }

        // A claim of any other lock would wait for that transaction too, if the database has one writer.
        if (Rows.Provider.HasOneWriter && !check.Holds && HeldLock.OfFlow().Exists(Rows.IsHeldBeside))
        {
            locks.ForEach(held => held.HasReadUnclaimed |= !Rows.ClaimOf(held).IsRaised);
            return;
        }

        // Look for the claim without locking its row. Otherwise a holder that is paused in its transaction would block the next one.
        var missing = locks;
        if (!check.Holds)
            missing = await FindUnclaimedAsync(missing, session, check, cancellationToken).ConfigureAwait(false);
        if (session is FencedTransaction open && missing.Count > 0)
        {
            await LimitAsync(open, missing[0], check, cancellationToken).ConfigureAwait(false);
            missing = await FindUnclaimedAsync(missing, session, check with { Holds = true }, cancellationToken).ConfigureAwait(false);
        }

        var unclaimed = missing.FindAll(held => HasLostClaim(held, check));
        unclaimed.Find(held => held.MayOutliveRows)?.Lease.ThrowIfLost();
        while (missing.Count > 0 && await Rows.RaiseAsync(session, missing, cancellationToken).ConfigureAwait(false) is { } refused)
        {
            Refuse(refused);
            missing.Remove(refused);
        }

        foreach (var held in missing)
        {
            held.HasReadUnclaimed |= unclaimed.Contains(held);
            (Rows.ClaimOf(held).IsRaised, held.RaisedIn) = (true, check.Transaction);
            NoteSeen(held, check with { Holds = check.Transaction is not null }, isRaised: true);
        }
    }

    private async Task<List<HeldLock>> FindUnclaimedAsync(List<HeldLock> locks, SqlSession session, Check check, CancellationToken cancellationToken)
    {
        var raised = locks.FindAll(held => held.WasRaised);
        var found = raised.Except(await Rows.FindUnclaimedAsync(session, raised, check.Holds, cancellationToken).ConfigureAwait(false)).ToList();
        found.ForEach(held => NoteSeen(held, check, isRaised: false));
        return [.. locks.Except(found)];
    }

    private void NoteSeen(HeldLock held, Check check, bool isRaised)
    {
        foreach (var ended in _seen.Keys.Where(other => other.Request.HasEnded && other != held).ToList())
            _seen.Remove(ended);

        // A claim that is known to be committed stays known after the transaction.
        if (!check.IsCommitNext || !IsClaimed(held, transaction: null))
            _seen[held] = (check.Transaction, check.Holds);
        if (check is not { Holds: true, Transaction: { } holder })
            return;

        holder.NoteHeld(held);
        if (!check.IsCommitNext)
            Rows.ClaimOf(held).Add(holder.AsHolderOf(held, connection.DbConnection, isRaised));
    }

    // The claim was rolled back, or it is in another table than the one that is written. An earlier holder may have committed after the reads.
    private bool HasLostClaim(HeldLock held, Check check) =>
        held.HasRead && (WasHandedOut
            ? held.WasRaised
            : Rows.ClaimOf(held).IsRaised && (check.Effect.Writes() || held.RaisedIn is { IsOpen: false, HasCommitted: false }));

    private void Refuse(HeldLock held)
    {
        if (!held.IsOutlived)
            throw Rows.Refusal(held);
        held.Request.WarnOnce(FencingLog.SavedAfterRequest, connection.Context.GetType().Name);
    }

    // Returns whether the obstacle is a missing table. Null if there is none. A hidden transaction may fail, because it is given up then.
    private async Task<bool?> FindObstacleAsync(FencedTransaction open, Check check, CancellationToken cancellationToken)
    {
        if (check.Transaction is { IsHidden: true } && Rows.Provider.BeginWithDefaults is { } begin && !check.Transaction.IsUsable)
            open.PrependToNext(begin);
        if (check.Transaction!.IsHidden)
            check.Transaction.IsUsable = true;
        if (check.Transaction.IsUsable || (check.IsCommitNext && !_hasMetObstacle))
            return null;

        var (isReadOnly, lacksTable, id) = await Rows.FindObstaclesAsync(open, cancellationToken).ConfigureAwait(false);
        (check.Transaction.IsUsable, check.Transaction.Session) = (!isReadOnly && !lacksTable, id);
        return isReadOnly || (lacksTable && check.Effect != SqlEffect.Write) ? !isReadOnly : null;
    }

    // No holder can have claimed in a database without the table. It may be one that the request is about to migrate.
    private bool NoteObstacle(HashSet<HeldLock> locks, Check check, bool lacksTable)
    {
        _hasMetObstacle = true;
        foreach (var held in locks)
        {
            held.HasReadUnclaimed |= !lacksTable && !check.Effect.Writes() && !Rows.ClaimOf(held).IsRaised;
            if (lacksTable && check.Effect is SqlEffect.RawQuery or SqlEffect.RawWrite)
                held.Request.WarnOnce(FencingLog.NoFenceTable, connection.Context.GetType().Name);
            if (!check.Holds)
                _seen[held] = (check.Transaction, IsHeld: false);
        }

        return false;
    }

    private async Task LimitAsync(FencedTransaction open, HeldLock held, Check check, CancellationToken cancellationToken)
    {
        // MySQL's limit stays on the connection, and only a commit that EF sends shows when to take it off.
        var isWanted = check.IsCommitNext || (idleLimit is not null && !Rows.Provider.HasSessionIdleLimit);
        if (isWanted && check.Transaction!.IdleLimit is null && DbContextFencingOptions.LimitFor(held.Lease, idleLimit) is { } limit)
            check.Transaction.IdleLimit = await Rows.LimitIdleTimeAsync(open, limit, cancellationToken).ConfigureAwait(false);
    }

    // Ended is a transaction that only the driver still takes for open.
    private readonly record struct Check(
        GuardedTransaction? Transaction, SqlEffect Effect, bool Holds, bool IsCommitNext, DbTransaction? Ended = null, bool Blocks = false);
}
