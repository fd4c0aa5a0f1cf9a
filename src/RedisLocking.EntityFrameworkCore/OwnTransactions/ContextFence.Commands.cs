using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

// What the fence does around one command.
internal sealed partial class ContextFence
{
    private CommandTransaction? _ofCommand;

    /// <summary>Adds what this fence knows to the facts of a command whose connection is open, and finds the locks that it works under.</summary>
    public async ValueTask<(CommandFacts Facts, List<HeldLock> Locks)> DescribeAsync(DbCommand command, CommandFacts facts, bool isHandedOut)
    {
        var (locks, hasLease) = (HeldLock.OfFlow(), RunningRequest.Find(static request => request.Lease is not null) is not null);
        var transaction = Current();
        _tracked.NoteCommand(locks, facts.Source);
        (Opens.IsExpected, Opens.IsOfApplication) = (false, Opens.IsOfApplication && facts.Source != CommandSource.Migrations);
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
    public async Task BeforeCommandAsync(DbCommand command, SqlEffect effect, FenceSteps steps, List<HeldLock> locks, CancellationToken cancellationToken)
    {
        if (steps.HasFlag(FenceSteps.WarnOfOldEntities) && RunningRequest.Innermost is { } request)
            _tracked.WarnOfOldEntities(request);
        var transaction = steps.HasFlag(FenceSteps.Depend) ? _ofCommand?.Guarded ?? _transaction : null;
        transaction?.Locks.UnionWith(locks);
        _warnings.CheckCommand(locks, transaction, steps);
        if (steps.HasFlag(FenceSteps.NoteRead))
            _warnings.CheckRead(_transaction);
        if (steps.HasFlag(FenceSteps.ClaimAgain))
            await ClaimAgainAsync(locks, effect, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.Reopen))
            await ReopenIfEndedAsync(transaction!, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.BeginTransaction))
            transaction = await BeginForCommandAsync(command, effect, steps, locks, cancellationToken).ConfigureAwait(false);
        else if (steps.HasFlag(FenceSteps.Claim))
            await _claims.ClaimAsync(locks, transaction, effect, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.Hold))
            await _claims.HoldAsync(transaction!.Locks, transaction, effect, isCommitNext: false, cancellationToken).ConfigureAwait(false);

        if (steps.HasFlag(FenceSteps.NoteWrite))
        {
            transaction?.Effect = effect;
            locks.ForEach(held => held.WrittenIn = transaction);
            _warnings.CheckWrite(locks);
        }

        if (effect is not (< SqlEffect.Read or SqlEffect.Write))
            locks.ForEach(held => held.HasRead = true);
        if (steps.HasFlag(FenceSteps.ForgetHeld))
            transaction!.ForgetHeld();
        if (steps.HasFlag(FenceSteps.ForgetPlace))
            ForgetPlace();
        _transaction?.IsUsable &= effect != SqlEffect.Setting;
    }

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
                _warnings.ReportUnguardedSql();
        }
        finally
        {
            await hidden.EndAsync(hasFailed).ConfigureAwait(false);
        }
    }

    private SqlEffect EffectOf(DbCommand command, CommandFacts facts) => facts.Source switch
    {
        CommandSource.Migrations or CommandSource.Scaffolding or CommandSource.ValueGenerator => SqlEffect.Setting,
        CommandSource.SaveChanges or CommandSource.ExecuteUpdate or CommandSource.ExecuteDelete => SqlEffect.Write,
        CommandSource.LinqQuery when !facts.HasRawSql => SqlEffect.Read,
        _ => _claims.Rows.EffectOf(command.CommandText),
    };

    private Task ClaimAgainAsync(List<HeldLock> locks, SqlEffect effect, CancellationToken cancellationToken)
    {
        _claims.Forget();
        return _claims.ClaimAsync(locks, transaction: null, effect, cancellationToken);
    }

    private async Task<GuardedTransaction?> BeginForCommandAsync(
        DbCommand command, SqlEffect effect, FenceSteps steps, List<HeldLock> locks, CancellationToken cancellationToken)
    {
        // The first claim commits by itself, because the command may fail. The transaction checks all others.
        await _claims.ClaimAsync(locks.FindAll(held => !_claims.Rows.ClaimOf(held).IsRaised), transaction: null, effect, cancellationToken)
            .ConfigureAwait(false);
        if ((_ofCommand = await CommandTransaction.BeginAsync(command, cancellationToken).ConfigureAwait(false)) is not { } hidden)
        {
            _warnings.ReportUnguardedSql();
            await ClaimAgainAsync(locks, effect, cancellationToken).ConfigureAwait(false);
            return null;
        }

        // An interceptor of the application may append to the text too.
        var carriesCommit = _claims.Rows.Provider.CommitsInCommand && !interceptors.OfType<IDbCommandInterceptor>().Any();
        var isHeld = false;
        try
        {
            isHeld = await _claims.HoldAsync(locks, hidden.Guarded, effect, carriesCommit || steps.HasFlag(FenceSteps.LimitIdleTime), cancellationToken)
                .ConfigureAwait(false);
        }
        finally
        {
            if (!isHeld)
                await Interlocked.Exchange(ref _ofCommand, null)!.GiveUpAsync().ConfigureAwait(false);
        }

        if (isHeld && carriesCommit)
            hidden.AppendCommit();
        hidden.Guarded.IsStreamed = !carriesCommit && !steps.HasFlag(FenceSteps.LimitIdleTime);
        hidden.IsRaw = steps.HasFlag(FenceSteps.WatchForCommit) && !carriesCommit;
        return _ofCommand?.Guarded;
    }

    // After a deadlock or a statement that commits, MySQL would commit each later write by itself. A new transaction puts them under the check.
    private async Task ReopenIfEndedAsync(GuardedTransaction transaction, CancellationToken cancellationToken)
    {
        var session = transaction.SessionOn(connection.DbConnection)!;
        if (transaction is not { Local: not null, Locks.Count: > 0, Refusal: null } || await IsStillOpenAsync(session, cancellationToken).ConfigureAwait(false))
            return;

        transaction.ForgetHeld();
        _claims.Forget();
        await session.ExecuteAsync("START TRANSACTION", [], cancellationToken).ConfigureAwait(false);
    }

    private async Task<bool> IsStillOpenAsync(SqlSession? session, CancellationToken cancellationToken) =>
        session is not null
        && (!_claims.Rows.Provider.EndsTransactionsUnnoticed || await _claims.Rows.IsInTransactionAsync(session, cancellationToken).ConfigureAwait(false));
}
