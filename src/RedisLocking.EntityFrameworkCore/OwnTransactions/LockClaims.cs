using System.Data.Common;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Claims and holds the rows of locks for one context, each as seldom as possible. The connection must be open.</summary>
/// <param name="connection">The connection of the context.</param>
/// <param name="idleLimit">The option of that name.</param>
internal sealed class LockClaims(IRelationalConnection connection, TimeSpan? idleLimit)
{
    // Each context sees a claim for itself, because two contexts with one connection string can still be in different schemas.
    private readonly HashSet<HeldLock> _claimed = [];
    private string? _connectionString;
    private bool _hasMetReplica;

    public FenceRows Rows => field ??= new FenceRows(connection);

    /// <summary>Whether the context may read under the lock. A claim in a transaction counts only in that one, because it can be rolled back.</summary>
    public bool IsClaimed(HeldLock held, GuardedTransaction? transaction)
    {
        // An application can move a context to the database of another tenant.
        if (_connectionString != connection.ConnectionString)
            Clear();
        _connectionString = connection.ConnectionString;
        return _claimed.Contains(held) || transaction?.Holds(held) == true;
    }

    public void Forget(HeldLock held) => _claimed.Remove(held);

    public void Clear() => _claimed.Clear();

    /// <summary>Refuses the writes of earlier holders from now on. Call it before a read.</summary>
    /// <exception cref="LockLostException">A later holder has claimed a lock.</exception>
    public Task ClaimAsync(List<HeldLock> locks, GuardedTransaction? transaction, CancellationToken cancellationToken) =>
        OrRefuseAsync(transaction, async session =>
        {
            foreach (var held in InOrder(locks).Where(held => !IsClaimed(held, transaction) && !Rows.IsHeldBeside(held, transaction)))
            {
                await (session is null ? ClaimAloneAsync(held, cancellationToken) : ClaimInAsync(held, transaction!, session, cancellationToken))
                    .ConfigureAwait(false);
            }
        });

    /// <summary>Lets the transaction commit if no later holder has claimed a lock, and makes the next holder wait for it.</summary>
    /// <param name="locks">The locks.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="isCommitNext">Whether no code of the application runs before the commit. Only then is the default idle limit harmless.</param>
    /// <param name="cancellationToken">Cancels the wait for a claim.</param>
    /// <exception cref="LockLostException">The transaction can commit nothing.</exception>
    public Task HoldAsync(IEnumerable<HeldLock> locks, GuardedTransaction transaction, bool isCommitNext, CancellationToken cancellationToken) =>
        OrRefuseAsync(transaction, async session =>
        {
            foreach (var held in InOrder(locks))
            {
                ThrowIfLost(held);
                if (session is null || transaction.Holds(held) || Rows.IsHeldBeside(held, transaction))
                    continue;
                if ((!isCommitNext || _hasMetReplica) && await Rows.IsReadOnlyAsync(transaction, session, cancellationToken).ConfigureAwait(false))
                    return;
                await LimitAsync(transaction, session, held, isCommitNext, cancellationToken).ConfigureAwait(false);
                await Rows.HoldAsync(held, transaction, session, cancellationToken).ConfigureAwait(false);
            }
        });

    /// <summary>For a write that can have no transaction of ours. A pause between this check and the write is not covered.</summary>
    public async Task CheckAsync(List<HeldLock> locks, CancellationToken cancellationToken)
    {
        foreach (var held in locks)
        {
            ThrowIfLost(held);
            Forget(held);
        }

        await ClaimAsync(locks, transaction: null, cancellationToken).ConfigureAwait(false);
    }

    // A lease that was released is not lost. The row decides whether it may still write.
    private static void ThrowIfLost(HeldLock held)
    {
        if (held.Lease.Lost.IsCancellationRequested)
            held.Lease.ThrowIfLost();
    }

    // Two transactions with the same locks must not wait for each other. Of two leases the later is first, because it may take the other's place.
    private IEnumerable<HeldLock> InOrder(IEnumerable<HeldLock> locks) => locks
        .OrderBy(held => held.Claim.Name.Value, StringComparer.Ordinal).ThenByDescending(held => held.Claim.Token.Value)
        .Select(held => Rows.Latest(held)).Distinct();

    // Raising a row again would wait for another context of the same request that shares it.
    private async Task ClaimAloneAsync(HeldLock held, CancellationToken cancellationToken)
    {
        try
        {
            if (!held.WasRaised || !await Rows.IsClaimedAsync(held, cancellationToken).ConfigureAwait(false))
                await Rows.RaiseAloneAsync(held, cancellationToken).ConfigureAwait(false);
        }
        catch (DbException failure) when (FenceRows.CannotWrite(failure))
        {
            _hasMetReplica = true; // It needs no claim.
        }

        _claimed.Add(held);
    }

    private async Task ClaimInAsync(HeldLock held, GuardedTransaction transaction, FencedTransaction session, CancellationToken cancellationToken)
    {
        if (await Rows.IsReadOnlyAsync(transaction, session, cancellationToken).ConfigureAwait(false))
            return;

        await LimitAsync(transaction, session, held, isCommitNext: false, cancellationToken).ConfigureAwait(false);
        await (held.WasRaised ? Rows.HoldAsync(held, transaction, session, cancellationToken) : Rows.RaiseAsync(held, transaction, session, cancellationToken))
            .ConfigureAwait(false);
    }

    private async Task LimitAsync(
        GuardedTransaction transaction, FencedTransaction session, HeldLock held, bool isCommitNext, CancellationToken cancellationToken)
    {
        // MySQL's limit stays on the connection, and only a commit that EF sends shows when to take it off.
        var isWanted = isCommitNext || (idleLimit is not null && !Rows.Provider.HasSessionIdleLimit);
        if (isWanted && transaction.IdleLimit is null && DbContextFencingOptions.LimitFor(held.Lease, idleLimit) is { } limit)
            transaction.IdleLimit = await Rows.LimitIdleTimeAsync(session, limit, cancellationToken).ConfigureAwait(false);
    }

    private async Task OrRefuseAsync(GuardedTransaction? transaction, Func<FencedTransaction?, Task> step)
    {
        if (transaction?.Refusal is { } earlier)
            throw new LockLostException(earlier.Name, earlier.Message, earlier);

        var session = transaction?.SessionOn(connection.DbConnection);
        try
        {
            await step(session).ConfigureAwait(false);
        }
        catch (DbException failure) when (FenceRows.CannotWrite(failure))
        {
            // The command of the application reads, or reports the error itself.
        }
        catch (LockLostException refusal) when (session is not null)
        {
            transaction!.Refusal = refusal;
            await transaction.RemoveIdleLimitAsync().ConfigureAwait(false);
            await Rows.DoomAsync(session).ConfigureAwait(false);
            throw;
        }
    }
}
