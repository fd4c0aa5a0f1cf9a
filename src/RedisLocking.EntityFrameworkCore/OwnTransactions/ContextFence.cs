using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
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
    public bool LacksClaim => !FencedHandlers.Covers(Context) && HeldLock.OfFlow().Exists(held => !_claims.IsClaimed(held, transaction: null));

    /// <summary>Whether such a claim would wait for any transaction that writes.</summary>
    public bool NeedsTheWriter => LacksClaim && _claims.Rows.Provider.HasOneWriter;

    public IRelationalConnection Connection => connection;

    private DbContext Context => connection.Context;

    /// <summary>Whether a <c>TransactionScope</c> was begun under the locks, and the context has not used it yet. Then their claims can precede it.</summary>
    public bool CanClaimBefore(System.Transactions.Transaction scope) =>
        !scope.Equals(_transaction?.Identity) && LacksClaim && HeldLock.OfFlow().TrueForAll(held => held.Request.AmbientAtStart != scope);

    /// <summary>Claims the locks of the flow on an open connection without a transaction.</summary>
    public Task ClaimAloneAsync(CancellationToken cancellationToken) => _claims.ClaimAsync(HeldLock.OfFlow(), transaction: null, cancellationToken);

    /// <summary>Call it when the context has got a transaction, so that requests which start inside it find it.</summary>
    public void NoteTransaction() => Current();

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

    /// <summary>Call it when a request ends that has used the context. Returns its locks if what it has done is not committed yet.</summary>
    public List<HeldLock> NoteEnd(RunningRequest request)
    {
        List<HeldLock> locks = [.. HeldLock.Of(request)];
        locks.ForEach(_claims.Forget);
        var hasUnsaved = locks.Count > 0 && !request.IsFenced && _tracked.NoteEnd(locks);
        if (hasUnsaved || _transaction is { IsOpen: true })
            return locks;
        if (request.Around is null)
            _tracked.NoteLastLockEnded();
        return [];
    }

    /// <summary>Adds what this fence knows to the facts of a command whose connection is open, and finds the locks that it works under.</summary>
    public async ValueTask<(CommandFacts Facts, List<HeldLock> Locks)> DescribeAsync(DbCommand command, CommandFacts facts, bool isHandedOut)
    {
        var (locks, hasLease) = (HeldLock.OfFlow(), RunningRequest.Find(static request => request.Lease is not null) is not null);
        var transaction = Current();
        _tracked.NoteCommand(isLocked: locks.Count > 0, isQuery: facts.Source is CommandSource.LinqQuery or CommandSource.FromSqlQuery);
        if (facts.Source == CommandSource.SaveChanges)
            locks.AddRange(_tracked.OfUnsaved());
        await EndFinishedCommandAsync().ConfigureAwait(false);
        if (_ofCommand is not null)
            (command.Transaction, transaction) = (_ofCommand.Guarded.Local, _ofCommand.Guarded);

        facts = facts with { HasLease = hasLease, HasLocks = locks.Count > 0, TransactionHasLocks = transaction is { Locks.Count: > 0 } };
        if (facts is { HasLease: false, HasLocks: false, TransactionHasLocks: false })
            return (facts, locks); // The other facts cost time, and change nothing then.

        var kind = transaction?.SessionOn(connection.DbConnection) is null ? TransactionKind.None
            : transaction.Local is null ? TransactionKind.OfScope
            : isHandedOut ? TransactionKind.HandedOut
            : TransactionKind.OfContext;
        return (facts with { IsCovered = FencedHandlers.Covers(Context), Effect = EffectOf(command, facts), Transaction = kind }, locks);
    }

    /// <summary>Carries out the steps that concern this fence.</summary>
    public async Task BeforeCommandAsync(DbCommand command, FenceSteps steps, List<HeldLock> locks, CancellationToken cancellationToken)
    {
        Warn(steps);
        var transaction = steps.HasFlag(FenceSteps.Depend) ? _ofCommand?.Guarded ?? _transaction : null;
        transaction?.Locks.UnionWith(locks);
        if (steps.HasFlag(FenceSteps.ClaimAgain))
            await _claims.CheckAsync(locks, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.Reopen))
            await ReopenIfEndedAsync(transaction!, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.Claim))
            await _claims.ClaimAsync(locks, transaction, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.BeginTransaction))
            await BeginForCommandAsync(command, steps, locks, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.Hold))
            await _claims.HoldAsync(transaction!.Locks, transaction, isCommitNext: false, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.ForgetHeld))
            transaction!.ForgetHeld();
    }

    /// <summary>Call it when the application takes the driver's transaction. It may write and commit with it, which EF does not see.</summary>
    public Task BeforeHandOutAsync() =>
        Current() is { Refusal: null } transaction && transaction.CollectLocks() && !FencedHandlers.Covers(Context)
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
        if (Interlocked.Exchange(ref _ofCommand, null) is not { } hidden)
            return;

        try
        {
            var session = hidden.Guarded.SessionOn(connection.DbConnection);
            if (hidden.IsRaw && !hasFailed && !await IsStillOpenAsync(session, CancellationToken.None).ConfigureAwait(false))
                RunningRequest.Innermost?.WarnOnce(FencingLog.UnguardedSql, Context.GetType().Name);
        }
        finally
        {
            await hidden.EndAsync(hasFailed).ConfigureAwait(false);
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

    private SqlEffect EffectOf(DbCommand command, CommandFacts facts) => facts.Source switch
    {
        CommandSource.Migrations or CommandSource.Scaffolding or CommandSource.ValueGenerator => SqlEffect.Setting,
        CommandSource.SaveChanges or CommandSource.ExecuteUpdate or CommandSource.ExecuteDelete => SqlEffect.Write,
        CommandSource.LinqQuery when !facts.HasRawSql => SqlEffect.Read,
        _ => RawSql.EffectOf(command.CommandText, _claims.Rows.Provider.HasWritingFunctions),
    };

    private void Warn(FenceSteps steps)
    {
        if (steps.HasFlag(FenceSteps.WarnOfManyHolders))
            RunningRequest.Innermost?.WarnOnce(FencingLog.ManyHolders, Context.GetType().Name);
        if (steps.HasFlag(FenceSteps.WarnOfUnguardedSql))
            RunningRequest.Innermost?.WarnOnce(FencingLog.UnguardedSql, Context.GetType().Name);
        if (steps.HasFlag(FenceSteps.WarnOfOldEntities) && RunningRequest.Innermost is { } request)
            _tracked.WarnOfOldEntities(request);
    }

    private async Task BeginForCommandAsync(DbCommand command, FenceSteps steps, List<HeldLock> locks, CancellationToken cancellationToken)
    {
        _ofCommand = await CommandTransaction.BeginAsync(command, isRaw: steps.HasFlag(FenceSteps.WatchForCommit), cancellationToken).ConfigureAwait(false);
        await (_ofCommand is null
            ? BeforeCommandAsync(command, FenceSteps.WarnOfUnguardedSql | FenceSteps.ClaimAgain, locks, cancellationToken)
            : _claims.HoldAsync(locks, _ofCommand.Guarded, isCommitNext: steps.HasFlag(FenceSteps.LimitIdleTime), cancellationToken)).ConfigureAwait(false);
    }

    // After a deadlock or a statement that commits, MySQL would commit each later write by itself. A new transaction puts them under the check.
    private async Task ReopenIfEndedAsync(GuardedTransaction transaction, CancellationToken cancellationToken)
    {
        var session = transaction.SessionOn(connection.DbConnection)!;
        if (transaction is not { Local: not null, Locks.Count: > 0, Refusal: null } || await IsStillOpenAsync(session, cancellationToken).ConfigureAwait(false))
            return;

        transaction.ForgetHeld();
        await session.ExecuteAsync("START TRANSACTION", [], cancellationToken).ConfigureAwait(false);
    }

    private async Task<bool> IsStillOpenAsync(SqlSession? session, CancellationToken cancellationToken) =>
        session is not null
        && (!_claims.Rows.Provider.EndsTransactionsUnnoticed || await _claims.Rows.IsInTransactionAsync(session, cancellationToken).ConfigureAwait(false));
}
