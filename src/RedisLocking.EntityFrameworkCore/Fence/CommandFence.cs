using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.LateSaves;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>Records or checks the fencing tokens before a single command, by performing the steps that <see cref="CommandRules"/> selects for it.</summary>
internal sealed class CommandFence(
    IRelationalConnection connection, FenceChecker checker, TransactionTracker transactions, HiddenTransactions hidden, LockedEntityTracker entities,
    ConnectionOpenTracker openTracker)
{
    // A command under a lock can wait for the rows that a paused holder has written.
    private PausedHolderWatch? _watch;

    /// <summary>Gets a value indicating whether there is no locked request, no transaction, and no unsaved change that was made under a lock.</summary>
    private bool IsIdle => RunningRequest.Innermost is null && transactions.Hidden is null && !entities.HasUnsaved && transactions.GetCurrent() is null;

    /// <summary>Provides an allocation-free fast path. Returns true if the command needs no fencing, and false if the caller must process it.</summary>
    public bool TrySkip(CommandSource source)
    {
        if (!IsIdle)
            return false;

        OnCommand(locks: [], source);

        // The command isn't classified, so it might be raw SQL that selects another schema.
        checker.KnownRows.OnSchemaMayHaveChanged();
        return true;
    }

    /// <summary>
    /// Gathers the facts from which <see cref="CommandRules"/> selects the steps for a command, and returns them with the locks that the command runs
    /// under. If the hidden transaction (<see cref="CommandTransaction"/>) of a previous command is still open because its results are being read, the
    /// command joins it. The connection must be open.
    /// </summary>
    /// <param name="command">The command that is about to run.</param>
    /// <param name="facts">The facts about the command itself.</param>
    /// <param name="isExposed">Whether the application has the underlying <c>DbTransaction</c> of the current transaction.</param>
    /// <param name="isAsync">Whether EF Core executes the command asynchronously.</param>
    public async ValueTask<(CommandFacts Facts, LockSet Locks)> PrepareAsync(DbCommand command, CommandFacts facts, bool isExposed, bool isAsync)
    {
        var isOpenedForCommand = openTracker.IsOpenedForNextCommand;
        var locks = HeldLock.FromCurrentFlow();
        var transaction = transactions.GetCurrent();
        transaction?.OnCommandStarting();
        OnCommand(locks, facts.Source);
        if (facts.Source == CommandSource.SaveChanges)
            locks = locks.Union([.. entities.GetLocksOfUnsavedChanges(checker.Warnings)]);

        await hidden.CommitIfReaderClosedAsync().ConfigureAwait(false);
        if (transactions.Hidden is { } open)
        {
            // The results of a previous command are still being read, so this command must use that command's transaction.
            transaction = open.State;
            command.Transaction = transaction.DriverTransaction;
        }

        facts = facts with
        {
            HasLease = RunningRequest.Find(static request => request.Lease is not null) is not null,
            HasLocks = locks.Count > 0,
            TransactionHasLocks = transaction is { Locks.Count: > 0 },
        };
        var involvesLock = facts.HasLease || facts.HasLocks || facts.TransactionHasLocks;
        if (!involvesLock)
        {
            // The other facts are expensive, and have no effect without a lock. Only track the snapshot, because the transaction might get a lock later.
            var awaitsSnapshot = transaction is { HasSnapshot: false } && checker.TransactionControl.UsesSnapshots(transaction);
            if (awaitsSnapshot && GetEffect(command, facts) != SqlEffect.Setting)
                transaction!.OnSnapshotCreated();
            return (facts, locks);
        }

        facts = facts with
        {
            Transaction = transactions.GetKind(transaction, isExposed),
            Effect = GetEffect(command, facts),
            CanCombine = isAsync && isOpenedForCommand && checker.CanCombine(locks),
        };
        return (facts, locks);
    }

    /// <summary>Records or checks the fencing tokens before a command, as <paramref name="steps"/> specifies.</summary>
    /// <returns>The copy of the command if that has already been sent, and otherwise null.</returns>
    /// <exception cref="LockLostException">A newer holder has recorded its token, so the command must not run.</exception>
    public async ValueTask<CombinedCommand?> BeforeCommandAsync(
        DbCommand command, CommandFacts facts, FenceSteps steps, LockSet locks, CancellationToken cancellationToken)
    {
        var effect = facts.Effect;
        CheckedTransaction? transaction = null;
        if (steps.HasFlag(FenceSteps.DependOnLocks))
            transaction = transactions.Hidden?.State ?? transactions.Latest;
        if (transaction is not null)
        {
            transactions.DependOn(transaction, locks);
            await transaction.WaitForRowUpdatesAsync(cancellationToken).ConfigureAwait(false);
        }

        WarnBeforeCommand(steps, locks, transaction);
        var combined = steps.HasFlag(FenceSteps.Combine) ? new CombinedCommand(command) : null;
        transaction = await PerformTokenStepsAsync(command, combined, effect, steps, locks, transaction, cancellationToken).ConfigureAwait(false);

        if (steps.HasFlag(FenceSteps.TrackWrite))
            TrackWrite(transaction, effect, locks);
        TrackEffect(facts, locks, transaction);
        if (steps.HasFlag(FenceSteps.ForgetRowLocks))
            transaction!.ForgetRowLocks();
        if (steps.HasFlag(FenceSteps.ClearKnownRows))
            checker.KnownRows.OnSchemaMayHaveChanged();
        if (combined is { WasSent: true })
            return combined;

        WatchCommand(effect, locks);
        return null;
    }

    /// <summary>Checks the tokens that a save depends on, without sending it. The connection must be open.</summary>
    /// <exception cref="LockLostException">A newer holder has recorded its token.</exception>
    public Task RecheckBeforeSaveAsync(CancellationToken cancellationToken)
    {
        entities.ResetSaveChecks();
        var locks = HeldLock.FromCurrentFlow().Union([.. entities.GetLocksOfUnsavedChanges(checker.Warnings)]);
        checker.KnownRows.Clear();
        return checker.EnsureRowStateAsync(locks, RowCheck.Record(transactions.GetCurrent(), SqlEffect.Write), cancellationToken);
    }

    /// <summary>Stops the watch of the current command, which has completed or no longer waits for a row.</summary>
    public void StopWatching() => Interlocked.Exchange(ref _watch, null)?.Dispose();

    /// <summary>Returns the exception that replaces the failure of a command if the fence or a termination has caused it, and otherwise null.</summary>
    public LockException? ExplainFailure(DbCommand command, Exception failure) =>
        hidden.FindRejection(command, failure) ?? checker.Terminations.Detect(transactions.Hidden?.State ?? transactions.Latest, failure);

    private void WatchCommand(SqlEffect effect, LockSet locks)
    {
        StopWatching();
        var mayWaitForRows = effect is not (SqlEffect.Read or SqlEffect.Setting);
        if (mayWaitForRows && locks.Count > 0)
            _watch = checker.Rows.WatchForPausedHolder(locks);
    }

    private void WarnBeforeCommand(FenceSteps steps, LockSet locks, CheckedTransaction? transaction)
    {
        if (steps.HasFlag(FenceSteps.TrackRead))
            checker.Warnings.BeforeUnfencedRead(transactions.Latest);
        checker.Warnings.BeforeCommand(locks, transaction, steps);
    }

    /// <summary>Performs the steps that access the database. Returns the transaction that the command runs in, which can be a new hidden one.</summary>
    private async ValueTask<CheckedTransaction?> PerformTokenStepsAsync(
        DbCommand command, CombinedCommand? combined, SqlEffect effect, FenceSteps steps, LockSet locks, CheckedTransaction? transaction,
        CancellationToken cancellationToken)
    {
        if (steps.HasFlag(FenceSteps.RecheckToken))
            await checker.RecheckAsync(locks, effect, cancellationToken).ConfigureAwait(false);
        if (steps.HasFlag(FenceSteps.RestartTransaction))
            await RestartTransactionIfEndedAsync(transaction!, cancellationToken).ConfigureAwait(false);

        // Beginning a hidden transaction also records the tokens.
        if (steps.HasFlag(FenceSteps.BeginTransaction))
            transaction = await hidden.BeginAsync(command, combined, effect, steps, locks, cancellationToken).ConfigureAwait(false);
        else if (steps.HasFlag(FenceSteps.RecordToken))
            await CheckAsync(locks, RowCheck.Record(transaction, effect, combined), steps, cancellationToken).ConfigureAwait(false);

        if (steps.HasFlag(FenceSteps.LockRow))
            await CheckAsync(transaction!.Locks, RowCheck.Lock(transaction, effect), steps, cancellationToken).ConfigureAwait(false);
        if (effect == SqlEffect.Write && transaction is { IsHidden: false })
            await checker.PauseProtection.BeforeWriteAsync(transaction, cancellationToken).ConfigureAwait(false);
        return transaction;
    }

    private Task<CheckResult> CheckAsync(LockSet locks, RowCheck check, FenceSteps steps, CancellationToken cancellationToken)
    {
        // After a setting, it's unknown which fence table the transaction uses, so all rows are checked again.
        if (steps.HasFlag(FenceSteps.SkipLockedRows) && check.Transaction is { CanUseFenceTable: true } transaction)
            locks = locks.FindAll(held => !transaction.HasLockedRow(held));
        return checker.EnsureRowStateAsync(locks, check, cancellationToken);
    }

    private void OnCommand(LockSet locks, CommandSource source)
    {
        var completedRequest = entities.OnCommand(locks, source);
        if (completedRequest is not null)
            checker.Warnings.OnWriteAfterRequest(completedRequest);

        openTracker.OnCommandStarting(source);
    }

    private void TrackWrite(CheckedTransaction? transaction, SqlEffect effect, LockSet locks)
    {
        transaction?.OnWrite(effect);
        foreach (var held in locks)
            held.OnWriteChecked(transaction);
        checker.Warnings.OnWriteChecked(locks);
    }

    private void TrackEffect(CommandFacts facts, LockSet locks, CheckedTransaction? transaction)
    {
        var effect = facts.Effect;
        var mayRead = effect is not (SqlEffect.Setting or SqlEffect.PartialRollback or SqlEffect.Write);
        if (mayRead)
            locks.ForEach(static held => held.OnRead());
        if (effect.Writes())
            locks.ForEach(static held => held.OnWrite());

        transactions.OnCommandFenced(facts, transaction);
    }

    private SqlEffect GetEffect(DbCommand command, CommandFacts facts) => facts.Source switch
    {
        // These commands aren't part of the request's work, so they're treated as settings, for which no token is recorded or checked.
        CommandSource.Migrations or CommandSource.Scaffolding or CommandSource.ValueGenerator => SqlEffect.Setting,
        CommandSource.SaveChanges or CommandSource.ExecuteUpdate or CommandSource.ExecuteDelete => SqlEffect.Write,
        CommandSource.LinqQuery when !facts.HasRawSql => SqlEffect.Read,
        _ => checker.Rows.GetEffect(command.CommandText),
    };

    // After a deadlock or an implicit commit, MySQL autocommits each later write, which bypasses the check before the commit. A new transaction prevents that.
    private async Task RestartTransactionIfEndedAsync(CheckedTransaction transaction, CancellationToken cancellationToken)
    {
        var session = transaction.FindSession(connection.DbConnection)!;
        var isFenced = transaction is { DriverTransaction: not null, Locks.Count: > 0, Rejection: null };
        if (!isFenced)
            return;

        var isOpen = await checker.TransactionControl.IsInTransactionAsync(session, cancellationToken).ConfigureAwait(false);
        if (isOpen)
            return;

        transaction.ForgetRowLocks();
        checker.KnownRows.Clear();
        await session.ExecuteAsync("START TRANSACTION", [], cancellationToken).ConfigureAwait(false);
    }
}
