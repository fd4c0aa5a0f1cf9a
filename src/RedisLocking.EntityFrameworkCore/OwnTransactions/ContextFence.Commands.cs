using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

// The steps that the fence performs before and after a single command.
internal sealed partial class ContextFence
{
    private CommandTransaction? _hidden;
    private GuardedTransaction? _hiddenOfSave;

    /// <summary>Whether a command has nothing to check: there's no lease, no transaction, and no change that was made under a lock.</summary>
    private bool IsIdle => RunningRequest.Innermost is null && _hidden is null && !_tracked.HasUnsaved && GetCurrentTransaction() is null;

    /// <summary>Handles a command of a request without a lock, and allocates nothing for it. Returns false if the command might need the fence.</summary>
    public bool TrySkipCommand(CommandSource source)
    {
        if (!IsIdle)
            return false;

        OnCommand([], source);

        // Raw SQL can select a schema, which applies until the connection is closed.
        _hasSessionChanged = true;
        _checker.Known.Clear();
        return true;
    }

    /// <summary>Completes the facts of a command whose connection is open, and returns them together with the locks that the command runs under.</summary>
    public async ValueTask<(CommandFacts Facts, List<HeldLock> Locks)> DescribeAsync(DbCommand command, CommandFacts facts, bool isHandedOut)
    {
        var locks = HeldLock.FromCurrentFlow();
        var transaction = GetCurrentTransaction();
        OnCommand(locks, facts.Source);
        if (facts.Source == CommandSource.SaveChanges)
            locks.AddRange(_tracked.GetLocksOfUnsavedChanges());

        await EndFinishedCommandAsync().ConfigureAwait(false);
        if (_hidden is not null)
        {
            transaction = _hidden.Guarded;
            command.Transaction = transaction.Local;
        }

        facts = facts with
        {
            HasLease = RunningRequest.Find(static request => request.Lease is not null) is not null,
            HasLocks = locks.Count > 0,
            TransactionHasLocks = transaction is { Locks.Count: > 0 },
        };
        if (facts is { HasLease: false, HasLocks: false, TransactionHasLocks: false })
        {
            // The other facts are expensive, and have no effect without a lock.
            if (transaction is { HasSnapshot: false } && _checker.Rows.UsesSnapshots(transaction))
                transaction.HasSnapshot = EffectOf(command, facts) != SqlEffect.Setting;
            return (facts, locks);
        }

        var kind = GetKind(transaction, isHandedOut);
        return (facts with { IsCovered = FencedHandlers.Covers(Context), Effect = EffectOf(command, facts), Transaction = kind }, locks);
    }

    /// <summary>Performs the steps that belong to the automatic fence. The steps of a guard have already been performed by the interceptor.</summary>
    public async Task BeforeCommandAsync(DbCommand command, CommandFacts facts, FenceSteps steps, List<HeldLock> locks, CancellationToken cancellationToken)
    {
        var effect = facts.Effect;
        var transaction = steps.HasFlag(FenceSteps.Depend) ? _hidden?.Guarded ?? _transaction : null;
        if (transaction is not null)
            DependOn(transaction, locks);

        if (steps.HasFlag(FenceSteps.WarnOfOldEntities) && _tracked.FindModifiedOldEntity() is { } entity)
            FenceWarnings.OnSaveOfOldEntity(entity);
        if (steps.HasFlag(FenceSteps.TrackRead))
            Warnings.BeforeUnfencedRead(_transaction);
        Warnings.BeforeCommand(locks, transaction, steps);

        if (steps.HasFlag(FenceSteps.RecheckToken))
            await RecheckAsync(locks, effect, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.Reopen))
            await ReopenIfEndedAsync(transaction!, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.BeginTransaction))
            transaction = await BeginHiddenTransactionAsync(command, effect, steps, locks, cancellationToken).ConfigureAwait(false);
        else if (steps.HasFlag(FenceSteps.RecordToken))
            await _checker.CheckAsync(locks, RowCheck.Record(transaction, effect), cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.LockRow))
            await _checker.CheckAsync(transaction!.Locks, RowCheck.Lock(transaction, effect), cancellationToken).ConfigureAwait(false);

        if (steps.HasFlag(FenceSteps.TrackWrite))
        {
            transaction?.Effect = effect;
            locks.ForEach(held => held.WrittenIn = transaction);
            Warnings.OnWriteChecked(locks);
        }

        TrackEffect(facts, locks);
        if (steps.HasFlag(FenceSteps.ForgetHeld))
            transaction!.ForgetHeld();
        if (steps.HasFlag(FenceSteps.ForgetSchema))
            OnSchemaMayHaveChanged();
    }

    public void OnReaderOpened(DbCommand command, DbDataReader reader)
    {
        if (_hidden?.Command == command)
            _hidden.Reader = reader;
    }

    public bool HasTransactionOf(DbCommand command) => _hidden?.Command == command;

    /// <summary>Returns the exception to throw if a command has failed because it wrote in a transaction that the fence has made read-only.</summary>
    public LockLostException? FindRejection(DbCommand command, Exception failure) =>
        HasTransactionOf(command) && failure is DbException { SqlState: FenceRows.ReadOnlyTransaction } ? _hidden!.WriteRejection : null;

    /// <summary>With a retrying strategy, EF Core buffers all rows, but reports the end of the reader only after the application has used them.</summary>
    public Task EndFinishedCommandAsync() => _hidden?.Reader is { IsClosed: true } ? EndCommandAsync(hasFailed: false) : Task.CompletedTask;

    /// <inheritdoc cref="CommandTransaction.EndAsync"/>
    public async Task EndCommandAsync(bool hasFailed)
    {
        if (Interlocked.Exchange(ref _hidden, null) is not { } hidden)
            return;

        try
        {
            var session = hidden.Guarded.FindSession(connection.DbConnection);
            if (hidden.IsRaw && !hasFailed && !await IsStillOpenAsync(session, CancellationToken.None).ConfigureAwait(false))
                Warnings.OnUnguardedSql();
        }
        finally
        {
            await hidden.EndAsync(hasFailed).ConfigureAwait(false);
        }
    }

    private void OnCommand(IReadOnlyList<HeldLock> locks, CommandSource source)
    {
        if (_tracked.OnCommand(locks, source) is { } completedRequest)
            Warnings.OnWriteAfterRequest(completedRequest);

        Opens.IsExpected = false;
        if (source == CommandSource.Migrations)
            Opens.IsOpenedByApplication = false;
    }

    private void TrackEffect(CommandFacts facts, List<HeldLock> locks)
    {
        var effect = facts.Effect;
        if (effect is not (SqlEffect.Setting or SqlEffect.PartialRollback or SqlEffect.Write))
            locks.ForEach(held => held.HasRead = true);
        if (effect.Writes())
            locks.ForEach(held => held.HasWritten = true);

        _hiddenOfSave = facts.Source == CommandSource.SaveChanges ? _hidden?.Guarded : null;
        if (_transaction is not { } transaction)
            return;

        // The commit of a [Fenced] handler also writes under the locks around it.
        if (facts.IsCovered && effect.Writes())
            transaction.Effect = SqlEffect.RawWrite;
        if (effect == SqlEffect.Setting)
            transaction.IsUsable = false;
        else if (!transaction.HasSnapshot && !facts.IsCovered)
            transaction.HasSnapshot = _checker.Rows.UsesSnapshots(transaction);
    }

    private TransactionKind GetKind(GuardedTransaction? transaction, bool isHandedOut)
    {
        if (transaction?.FindSession(connection.DbConnection) is null)
            return TransactionKind.None;
        if (transaction.Local is null)
            return TransactionKind.OfScope;
        return isHandedOut ? TransactionKind.HandedOut : TransactionKind.OfContext;
    }

    private SqlEffect EffectOf(DbCommand command, CommandFacts facts) => facts.Source switch
    {
        CommandSource.Migrations or CommandSource.Scaffolding or CommandSource.ValueGenerator => SqlEffect.Setting,
        CommandSource.SaveChanges or CommandSource.ExecuteUpdate or CommandSource.ExecuteDelete => SqlEffect.Write,
        CommandSource.LinqQuery when !facts.HasRawSql => SqlEffect.Read,
        _ => _checker.Rows.GetEffect(command.CommandText),
    };

    private Task<CheckResult> RecheckAsync(List<HeldLock> locks, SqlEffect effect, CancellationToken cancellationToken)
    {
        _checker.Known.Clear();
        return _checker.CheckAsync(locks, RowCheck.Record(transaction: null, effect), cancellationToken);
    }

    /// <summary>Wraps a command that would autocommit in a transaction that has locked the fence rows. Returns null if that isn't possible.</summary>
    private async Task<GuardedTransaction?> BeginHiddenTransactionAsync(
        DbCommand command, SqlEffect effect, FenceSteps steps, List<HeldLock> locks, CancellationToken cancellationToken)
    {
        // A token is first recorded outside of the transaction, because the command might fail.
        var unrecorded = locks.FindAll(held => !_checker.Rows.GetClaim(held).IsRecorded);
        await _checker.CheckAsync(unrecorded, RowCheck.Record(transaction: null, effect), cancellationToken).ConfigureAwait(false);

        var hidden = await CommandTransaction.BeginAsync(command, cancellationToken).ConfigureAwait(false);
        if (hidden is null)
        {
            Warnings.OnUnguardedSql();
            await RecheckAsync(locks, effect, cancellationToken).ConfigureAwait(false);
            return null;
        }

        // An interceptor of the application might also append to the command text.
        var includesCommit = _checker.Rows.Provider.CommitsInCommand && !interceptors.OfType<IDbCommandInterceptor>().Any();
        var isStreamed = !steps.HasFlag(FenceSteps.LimitIdleTime);
        hidden.Guarded.DependOn(locks);
        var check = isStreamed
            ? RowCheck.Lock(hidden.Guarded, effect) with { IsCommitNext = includesCommit }
            : CreateCommitCheck(hidden.Guarded, effect);
        if (!await TryCheckHiddenAsync(hidden, check, cancellationToken).ConfigureAwait(false))
            return null;

        if (includesCommit)
            hidden.AppendCommit();
        hidden.IsRaw = steps.HasFlag(FenceSteps.WatchForCommit) && !includesCommit;
        _hidden = hidden;
        return hidden.Guarded;
    }

    private async Task<bool> TryCheckHiddenAsync(CommandTransaction hidden, RowCheck check, CancellationToken cancellationToken)
    {
        var usesTransaction = false;
        try
        {
            var locks = hidden.Guarded.Locks;
            var result = await _checker.CheckAsync(locks, check, cancellationToken).ConfigureAwait(false);
            if (result == CheckResult.Superseded)
            {
                // A raw query can call a function that writes. In a read-only transaction, the database rejects that.
                await _checker.Rows.MakeReadOnlyAsync(hidden.Guarded.FindSession(connection.DbConnection)!, cancellationToken).ConfigureAwait(false);
                hidden.WriteRejection = _checker.Rows.CreateRejection(locks.First(held => !hidden.Guarded.Holds(held)));
            }

            usesTransaction = result != CheckResult.Skipped;
            return usesTransaction;
        }
        finally
        {
            if (!usesTransaction)
                await hidden.DiscardAsync().ConfigureAwait(false);
        }
    }

    // After a deadlock or an implicit commit, MySQL would autocommit each later write. A new transaction subjects them to the check again.
    private async Task ReopenIfEndedAsync(GuardedTransaction transaction, CancellationToken cancellationToken)
    {
        var session = transaction.FindSession(connection.DbConnection)!;
        var isFenced = transaction is { Local: not null, Locks.Count: > 0, Rejection: null };
        if (!isFenced || await IsStillOpenAsync(session, cancellationToken).ConfigureAwait(false))
            return;

        transaction.ForgetHeld();
        _checker.Known.Clear();
        await session.ExecuteAsync("START TRANSACTION", [], cancellationToken).ConfigureAwait(false);
    }

    private async Task<bool> IsStillOpenAsync(SqlSession? session, CancellationToken cancellationToken)
    {
        if (session is null)
            return false;
        return !_checker.Rows.Provider.EndsTransactionsUnnoticed || await _checker.Rows.IsInTransactionAsync(session, cancellationToken).ConfigureAwait(false);
    }
}
