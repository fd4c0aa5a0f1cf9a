using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>
/// Fences what one context does under the locks of its flow, in the transactions that the application has. It claims each lock before the first
/// command, and holds its row when a transaction commits. If that commit may not pass through EF, it holds the row before the first write.
/// </summary>
/// <param name="connection">The connection of the context.</param>
/// <param name="idleLimit">The option of that name.</param>
internal sealed class ContextFence(IRelationalConnection connection, TimeSpan? idleLimit)
{
    private readonly LockClaims _claims = new(connection, idleLimit);
    private readonly TrackedUnderLocks _tracked = new(connection.Context);
    private GuardedTransaction? _transaction;
    private CommandTransaction? _ofCommand;

    /// <summary>Whether a lock of the flow lacks a claim that is committed. A fenced handler has guarded its locks itself.</summary>
    public bool LacksClaim => !FencedFlow.Covers(Context) && HeldLock.OfFlow().Exists(held => !_claims.IsClaimed(held, transaction: null));

    public IRelationalConnection Connection => connection;

    private DbContext Context => connection.Context;

    /// <summary>Whether a <c>TransactionScope</c> was begun under the locks, and the context has not used it yet. Then their claims can precede it.</summary>
    public bool CanClaimBefore(System.Transactions.Transaction scope) =>
        !scope.Equals(_transaction?.Identity) && LacksClaim && HeldLock.OfFlow().TrueForAll(held => held.Request.AmbientAtStart != scope);

    /// <summary>Claims the locks of the flow on an open connection without a transaction.</summary>
    public Task ClaimAloneAsync(CancellationToken cancellationToken) => _claims.ClaimAsync(HeldLock.OfFlow(), transaction: null, cancellationToken);

    /// <summary>Makes the commit of the open transaction depend on the locks of the flow.</summary>
    public void NoteUse()
    {
        if (connection.CurrentTransaction is not null)
            Current()!.Locks.UnionWith(HeldLock.OfFlow());
    }

    /// <summary>Call it when a request starts inside the open transaction.</summary>
    public void NoteStart(RunningRequest request)
    {
        foreach (var held in HeldLock.Of(request))
            _transaction?.Inside.Enqueue(held);
    }

    /// <summary>Call it when a request ends that has used the context.</summary>
    public void NoteEnd(RunningRequest request)
    {
        List<HeldLock> locks = [.. HeldLock.Of(request)];
        locks.ForEach(_claims.Forget);
        var hasUnsaved = locks.Count > 0 && !request.IsFenced && _tracked.NoteEnd(locks);
        if (hasUnsaved || _transaction is { IsOpen: true })
            locks.ForEach(EndedLocks.Add);
        else if (request.Around is null)
            _tracked.NoteLastLockEnded();
    }

    /// <summary>Claims the locks, and gives a write the transaction that holds their rows.</summary>
    /// <param name="command">The command, whose connection is open.</param>
    /// <param name="source">What has created it.</param>
    /// <param name="hasRawSql">Whether it is a LINQ query that contains raw SQL.</param>
    /// <param name="isHandedOut">Whether the application has the driver's transaction, and can commit it without EF.</param>
    /// <param name="cancellationToken">The token of the command.</param>
    public async Task BeforeCommandAsync(DbCommand command, CommandSource source, bool hasRawSql, bool isHandedOut, CancellationToken cancellationToken)
    {
        var (locks, request) = (HeldLock.OfFlow(), RunningRequest.Innermost);
        var transaction = Current();
        _tracked.NoteCommand(isLocked: locks.Count > 0, isQuery: source is CommandSource.LinqQuery or CommandSource.FromSqlQuery);
        if (source == CommandSource.SaveChanges)
            locks.AddRange(_tracked.OfUnsaved());
        await EndFinishedCommandAsync().ConfigureAwait(false);
        if (_ofCommand is not null)
            (command.Transaction, transaction) = (_ofCommand.Guarded.Local, _ofCommand.Guarded);
        if ((request is null && locks.Count == 0 && transaction is not { Locks.Count: > 0 }) || FencedFlow.Covers(Context))
            return;

        var effect = EffectOf(command, source, hasRawSql);
        if (effect == SqlEffect.Setting)
            return;
        if (request is not null)
            Warn(request, source, effect, hasFence: locks.Count > 0);

        if (transaction?.SessionOn(connection.DbConnection) is not { } session)
        {
            await BeforeLoneCommandAsync(command, source, effect, locks, cancellationToken).ConfigureAwait(false);
            return;
        }

        transaction.Locks.UnionWith(locks);
        if (effect != SqlEffect.Read)
            await ReopenIfEndedAsync(transaction, session, cancellationToken).ConfigureAwait(false);
        await _claims.ClaimAsync(locks, transaction, cancellationToken).ConfigureAwait(false);
        if (effect > SqlEffect.Write || transaction.Local is null || (effect == SqlEffect.Write && isHandedOut))
            await _claims.HoldAsync(transaction.Locks, transaction, isCommitNext: false, cancellationToken).ConfigureAwait(false);
        if (effect == SqlEffect.Unguardable)
            transaction.ForgetHeld();
    }

    /// <summary>Call it when the application takes the driver's transaction. It may write and commit with it, which EF does not see.</summary>
    public Task BeforeHandOutAsync() =>
        Current() is { Refusal: null } transaction && transaction.CollectLocks() && !FencedFlow.Covers(Context)
            ? _claims.HoldAsync(transaction.Locks, transaction, isCommitNext: false, CancellationToken.None)
            : Task.CompletedTask;

    public Task BeforeCommitAsync(CancellationToken cancellationToken) =>
        Current() is { } transaction && transaction.CollectLocks()
            ? _claims.HoldAsync(transaction.Locks, transaction, isCommitNext: true, cancellationToken)
            : Task.CompletedTask;

    /// <summary>Holds the rows again, because the rollback gives up those that were taken after the savepoint.</summary>
    public Task AfterRollbackToSavepointAsync() =>
        Current() is { Refusal: null } transaction && transaction.ForgetHeld() is [_, ..] held
            ? _claims.HoldAsync(held, transaction, isCommitNext: false, CancellationToken.None)
            : Task.CompletedTask;

    /// <summary>Call it when a transaction of EF has ended or failed, while its connection is open.</summary>
    public Task AfterTransactionAsync() => _transaction?.RemoveIdleLimitAsync() ?? Task.CompletedTask;

    public void NoteReader(DbCommand command, DbDataReader reader)
    {
        if (_ofCommand?.Command == command)
            _ofCommand.Reader = reader;
    }

    public bool HasTransactionOf(DbCommand command) => _ofCommand?.Command == command;

    /// <summary>With a retrying strategy, EF reads all rows at once, but tells of the reader's end only when the application has used them.</summary>
    public Task EndFinishedCommandAsync() => _ofCommand?.Reader is { IsClosed: true } ? EndCommandAsync(hasFailed: false) : Task.CompletedTask;

    /// <inheritdoc cref="CommandTransaction.EndAsync"/>
    public async Task EndCommandAsync(bool hasFailed)
    {
        if (Interlocked.Exchange(ref _ofCommand, null) is not { } own)
            return;

        try
        {
            var session = own.Guarded.SessionOn(connection.DbConnection);
            if (own.IsRaw && !hasFailed && !await IsStillOpenAsync(session, CancellationToken.None).ConfigureAwait(false))
                RunningRequest.Innermost?.WarnOnce(FencingLog.UnguardedSql, Context.GetType().Name);
        }
        finally
        {
            await own.EndAsync(hasFailed).ConfigureAwait(false);
        }
    }

    public void Reset()
    {
        _transaction?.End();
        (_transaction, _ofCommand) = (null, null);
        _claims.Clear();
        _tracked.Clear();
    }

    private GuardedTransaction? Current()
    {
        var identity = (object?)connection.CurrentTransaction ?? EnlistedScope();
        if (_transaction is not null && !_transaction.Identity.Equals(identity))
        {
            _transaction.End();
            _transaction = null;
        }

        return identity is null ? null : _transaction ??= new GuardedTransaction(identity);
    }

    private System.Transactions.Transaction? EnlistedScope() =>
        connection is ITransactionEnlistmentManager enlistment && (ApplicationTransactions.Ambient is not null || enlistment.EnlistedTransaction is not null)
        && _claims.Rows.Provider.JoinsScopes
            ? enlistment.EnlistedTransaction ?? enlistment.CurrentAmbientTransaction
            : null;

    private SqlEffect EffectOf(DbCommand command, CommandSource source, bool hasRawSql) => source switch
    {
        CommandSource.Migrations or CommandSource.Scaffolding or CommandSource.ValueGenerator => SqlEffect.Setting,
        CommandSource.SaveChanges or CommandSource.ExecuteUpdate or CommandSource.ExecuteDelete => SqlEffect.Write,
        CommandSource.LinqQuery when !hasRawSql => SqlEffect.Read,
        _ => RawSql.EffectOf(command.CommandText, _claims.Rows.Provider.HasWritingFunctions),
    };

    private void Warn(RunningRequest request, CommandSource source, SqlEffect effect, bool hasFence)
    {
        if (!hasFence && effect == SqlEffect.Write && request.Lease is not null)
            request.WarnOnce(FencingLog.ManyHolders, Context.GetType().Name);
        if (hasFence && effect == SqlEffect.Unguardable)
            request.WarnOnce(FencingLog.UnguardedSql, Context.GetType().Name);
        if (hasFence && source == CommandSource.SaveChanges)
            _tracked.WarnOfOldEntities(request);
    }

    private async Task BeforeLoneCommandAsync(
        DbCommand command, CommandSource source, SqlEffect effect, List<HeldLock> locks, CancellationToken cancellationToken)
    {
        if (locks.Count == 0 || effect == SqlEffect.Maintenance)
            return;
        if (effect == SqlEffect.Unguardable)
        {
            await _claims.CheckAsync(locks, cancellationToken).ConfigureAwait(false);
            return;
        }

        if (effect == SqlEffect.Read && _claims.Rows.Provider.HasOneWriter && LacksClaim && ScopeContexts.TakeOverClaimsOf(Context))
            return;

        await _claims.ClaimAsync(locks, transaction: null, cancellationToken).ConfigureAwait(false);
        if (effect == SqlEffect.Read)
            return;

        _ofCommand = await CommandTransaction.BeginAsync(command, isRaw: effect == SqlEffect.RawWrite, cancellationToken).ConfigureAwait(false);
        if (_ofCommand is null)
        {
            RunningRequest.Innermost?.WarnOnce(FencingLog.UnguardedSql, Context.GetType().Name);
            await _claims.CheckAsync(locks, cancellationToken).ConfigureAwait(false);
            return;
        }

        var isStreamed = source is CommandSource.LinqQuery or CommandSource.FromSqlQuery;
        await _claims.HoldAsync(locks, _ofCommand.Guarded, isCommitNext: !isStreamed, cancellationToken).ConfigureAwait(false);
    }

    // After a deadlock or a statement that commits, MySQL would commit each later write by itself. A new transaction puts them under the check.
    private async Task ReopenIfEndedAsync(GuardedTransaction transaction, FencedTransaction session, CancellationToken cancellationToken)
    {
        if (transaction is not { Local: not null, Locks.Count: > 0, Refusal: null } || await IsStillOpenAsync(session, cancellationToken).ConfigureAwait(false))
            return;

        transaction.ForgetHeld();
        await session.ExecuteAsync("START TRANSACTION", [], cancellationToken).ConfigureAwait(false);
    }

    private async Task<bool> IsStillOpenAsync(SqlSession? session, CancellationToken cancellationToken) =>
        session is not null
        && (!_claims.Rows.Provider.EndsTransactionsUnnoticed || await _claims.Rows.IsInTransactionAsync(session, cancellationToken).ConfigureAwait(false));
}
