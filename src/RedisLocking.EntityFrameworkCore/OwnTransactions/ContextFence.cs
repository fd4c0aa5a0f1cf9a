using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Guards;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Fences what one context does under the locks of the current async flow, in application-managed transactions.</summary>
/// <remarks>
/// The fence has two steps:
/// <list type="number">
/// <item>Before the first command under a lock, it records the fencing token in the fence row. From then on, no previous holder can commit.</item>
/// <item>
/// Before a commit, it checks that the row still has that token, and locks the row. If the row has a newer token, the commit is rejected.
/// If the commit might bypass EF Core, this step precedes the first write.
/// </item>
/// </list>
/// A commit of a previous holder therefore either precedes the first read of this holder, or is rejected.
/// </remarks>
/// <param name="connection">The connection of the context.</param>
/// <param name="idleLimit">The value of <see cref="DbContextFencingOptions.IdleLimit"/>.</param>
/// <param name="opens">Tracks whether EF Core or the application opens the connection.</param>
/// <param name="interceptors">The application's interceptors, which can send SQL that bypasses EF Core.</param>
internal sealed partial class ContextFence(IRelationalConnection connection, TimeSpan? idleLimit, ConnectionOpenTracker opens, IInterceptor[] interceptors)
{
    private readonly FenceChecker _checker = new(connection, idleLimit, new FenceWarnings(connection.Context))
    {
        HasInterceptors = Array.Exists(interceptors, static interceptor => interceptor is IDbCommandInterceptor or IDbTransactionInterceptor),
    };

    private readonly LockedEntityTracker _tracked = new(connection.Context);
    private GuardedTransaction? _transaction;
    private bool _hasSessionChanged;

    public ConnectionOpenTracker Opens => opens;

    /// <summary>Whether the fence has rolled the transaction back.</summary>
    public bool WasRejected => _transaction?.Rejection is not null;

    /// <summary>Gets whether a token must still be recorded in a single-writer database, where recording waits for any transaction that writes.</summary>
    public bool NeedsWriteLock => FindUnrecorded().Count > 0 && _checker.Rows.Provider.HasOneWriter;

    private DbContext Context => connection.Context;

    private FenceWarnings Warnings => _checker.Warnings;

    /// <summary>
    /// Whether a <c>TransactionScope</c> was begun under locks whose tokens aren't recorded yet, so that they can be recorded outside of it.
    /// Later, the scope might have the last connection of the pool.
    /// </summary>
    public bool CanRecordBefore(System.Transactions.Transaction scope) =>
        !scope.Equals(_transaction?.Identity) && FindUnrecorded() is [_, ..]
        && HeldLock.FromCurrentFlow().TrueForAll(held => held.Request.AmbientAtStart != scope && !held.HasRead && !held.WasRecorded);

    /// <summary>Records the tokens as the first query of a handler would. The connection must be open.</summary>
    /// <exception cref="LockLostException">A newer holder has recorded its token.</exception>
    public async Task RecordBeforeHandlerAsync(CancellationToken cancellationToken)
    {
        var locks = FindUnrecorded();
        var transaction = GetCurrentTransaction();
        if (transaction is not null)
            DependOn(transaction, locks);

        // From now on, the handler can read through connections that the fence doesn't see.
        locks.ForEach(held => held.HasRead = true);
        await _checker.CheckAsync(locks, RowCheck.Record(transaction, SqlEffect.Read), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Records the tokens before a transaction begins, because its rollback would undo that. The next command reports a rejection.</summary>
    public async Task RecordBeforeTransactionAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (connection.DbConnection.State == ConnectionState.Open && FindUnrecorded() is [_, ..] locks && GetCurrentTransaction() is null)
                await _checker.CheckAsync(locks, RowCheck.Record(transaction: null, SqlEffect.Read), cancellationToken).ConfigureAwait(false);
        }
        catch (LockLostException)
        {
            // EF would leave the connection open after an exception here.
        }
    }

    /// <summary>
    /// Call this when the connection has opened. The new session might use another schema, because it has lost the settings of the previous session or an
    /// interceptor has selected a tenant.
    /// </summary>
    public void OnConnectionOpened()
    {
        if (_hasSessionChanged || Array.Exists(interceptors, static interceptor => interceptor is IDbConnectionInterceptor))
            _checker.Known.Clear();
        _hasSessionChanged = false;
        _checker.WasHandedOut = false;
    }

    /// <summary>Records the tokens for the SQL that the application sends on the connection that it has opened.</summary>
    /// <exception cref="LockLostException">A newer holder has recorded its token, and the application has opened the connection without EF Core.</exception>
    public async Task RecordForApplicationAsync(CancellationToken cancellationToken)
    {
        // The driver may not have joined a scope yet.
        if (ApplicationTransactions.Ambient is null && FindUnrecorded() is [_, ..] locks)
        {
            var inDriverEvent = RowCheck.Record(transaction: null, SqlEffect.Read) with { IsSynchronous = true };
            if (Opens.IsThroughEF)
                await RecordBeforeTransactionAsync(cancellationToken).ConfigureAwait(false);
            else
                await _checker.CheckAsync(locks, inDriverEvent, CancellationToken.None).ConfigureAwait(false);
        }

        MarkHandedOut(HeldLock.FromCurrentFlow());
    }

    /// <summary>
    /// Logs a warning if the application has opened the connection. Call this late, because only then is it known that a migration didn't open it.
    /// </summary>
    public void WarnOfOpenConnection(RunningRequest? request)
    {
        if (Opens.IsOpenedByApplication && request is not null)
            Warnings.OnConnectionOpenedByApplication(request);
    }

    /// <summary>Call this before a transaction begins. An interceptor might select another tenant for it.</summary>
    public void OnTransactionStarting()
    {
        if (interceptors.OfType<IDbTransactionInterceptor>().Any())
            _checker.Known.Clear();
    }

    /// <summary>Call this when the context has a new transaction, so that requests that start inside that transaction can find it.</summary>
    public void OnTransactionStarted() => GetCurrentTransaction();

    /// <summary>Makes the commit of the open transaction depend on the locks of the current async flow.</summary>
    public void DependOnCurrentLocks()
    {
        if (connection.CurrentTransaction is not null)
            DependOn(GetCurrentTransaction()!, HeldLock.FromCurrentFlow());
    }

    /// <summary>Logs a warning if the guard of a <c>[Fenced]</c> handler is about to create the snapshot of the transaction that it has joined.</summary>
    public void BeforeGuardInJoinedTransaction()
    {
        var unrecorded = HeldLock.FromCurrentFlow().Find(held => !held.WasRecorded);
        var transaction = GetCurrentTransaction();
        if (unrecorded is not null && transaction is not null && _checker.Rows.CreatesSnapshotBeforeLocking(transaction))
            Warnings.OnSnapshotBeforeLock(unrecorded);
    }

    /// <summary>Call this when a request starts inside the open transaction.</summary>
    public void OnRequestStarted(RunningRequest request)
    {
        foreach (var held in HeldLock.From(request))
        {
            held.IsNeededLater = true;
            _transaction?.InnerLocks.Enqueue(held);
            if (_transaction is { HasSnapshot: true } && held.Request == request)
                Warnings.OnSnapshotBeforeLock(held);
        }
    }

    /// <summary>Call this when a request that has used the context completes. Returns whether the request leaves unsaved changes.</summary>
    /// <param name="request">The request that has completed.</param>
    /// <param name="belongsToScope">Whether the context belongs to the request's scope. Any other context might be in use on another thread.</param>
    /// <param name="hasTransaction">Whether the application has a transaction open.</param>
    public bool OnRequestCompleted(RunningRequest request, bool belongsToScope, bool hasTransaction)
    {
        WarnOfOpenConnection(request);
        List<HeldLock> locks = [.. HeldLock.From(request)];

        // The transaction of an enclosing [Fenced] handler already guards the changes that a nested fenced request leaves.
        var isStillGuarded = request.IsFenced && FencedHandlers.Covers(Context);
        var hasUnsaved = belongsToScope && locks.Count > 0 && !isStillGuarded && _tracked.OnRequestCompleted(locks);
        if (hasUnsaved || hasTransaction || _transaction is { Local: null, IsOpen: true })
        {
            locks.ForEach(held => held.IsNeededLater = true);
            return hasUnsaved;
        }

        if (!belongsToScope && locks.Count > 0)
            _tracked.MarkOutlived(request);
        if (request.Enclosing is null)
            _tracked.OnOutermostRequestCompleted();
        return false;
    }

    /// <inheritdoc cref="LockedEntityTracker.OnAttached"/>
    public void OnAttached(object entity) => _tracked.OnAttached(entity);

    public void OnSaved()
    {
        _hiddenOfSave = null;
        _tracked.ForgetSaved();
    }

    /// <summary>Some errors of a save occur only while its results are read, after the command seemed to succeed.</summary>
    public void OnSaveFailed() => _hiddenOfSave?.HasFailedSave = true;

    /// <summary>
    /// Checks the tokens and locks the fence rows before the application obtains the underlying <c>DbTransaction</c>, with which it can read, write and
    /// commit without EF Core.
    /// </summary>
    public async Task BeforeHandOutAsync()
    {
        if (GetCurrentTransaction() is not { Rejection: null } transaction || !transaction.CollectLocks() || FencedHandlers.Covers(Context))
            return;

        // Skip the rows that are already locked. The application might request the transaction again while a reader is open, when no statement can be sent.
        transaction.Effect = SqlEffect.RawWrite;
        var check = RowCheck.Lock(transaction, SqlEffect.RawQuery) with { IsSynchronous = true };
        await _checker.CheckAsync(transaction.Locks.Where(held => !transaction.Holds(held)), check, CancellationToken.None).ConfigureAwait(false);
        MarkHandedOut(transaction.Locks);
        foreach (var held in transaction.Locks)
            held.HasWritten = true;
    }

    /// <summary>Checks the tokens and locks the fence rows before EF Core commits a transaction.</summary>
    /// <param name="isHandedOut">Whether the application has the underlying <c>DbTransaction</c>, with which it might have released the row locks.</param>
    /// <param name="cancellationToken">The cancellation token of the commit.</param>
    public async Task BeforeCommitAsync(bool isHandedOut, CancellationToken cancellationToken)
    {
        if (GetCurrentTransaction() is not { } transaction || !transaction.CollectLocks())
            return;

        if (isHandedOut)
            _checker.Known.Clear();
        await _checker.CheckAsync(transaction.Locks, CreateCommitCheck(transaction, transaction.Effect), cancellationToken).ConfigureAwait(false);
        if (transaction.Effect.Writes())
            Warnings.OnWriteChecked(transaction.Locks);
    }

    /// <summary>Locks the rows again, because the rollback releases the row locks that were acquired after the savepoint.</summary>
    public Task AfterRollbackToSavepointAsync()
    {
        if (GetCurrentTransaction() is not { Rejection: null } transaction || transaction.ForgetHeld() is not [_, ..] held)
            return Task.CompletedTask;

        _checker.Known.Clear();
        return _checker.CheckAsync(held, RowCheck.Lock(transaction, SqlEffect.Standalone), CancellationToken.None);
    }

    /// <summary>Call this after an EF Core transaction has committed or failed, while its connection is still open.</summary>
    public Task AfterTransactionAsync(bool hasCommitted)
    {
        _transaction?.HasCommitted |= hasCommitted;
        return _transaction?.RemoveIdleLimitAsync() ?? Task.CompletedTask;
    }

    public void Reset()
    {
        _transaction?.End();
        _transaction = null;
        _hidden = null;
        _hiddenOfSave = null;
        opens.IsExpected = false;
        _checker.Known.Clear();
        _tracked.Clear();
    }

    private RowCheck CreateCommitCheck(GuardedTransaction transaction, SqlEffect effect)
    {
        var hasOtherTransaction = transaction.Locks.Any(held => held.HasOpenTransactionOtherThan(transaction) || _checker.Rows.IsLockedByOther(held));
        return RowCheck.BeforeCommit(transaction, effect, hasOtherTransaction);
    }

    private void DependOn(GuardedTransaction transaction, List<HeldLock> locks)
    {
        // The lock of a completed request is still held for its unsaved changes, and can be older than the snapshot.
        if (transaction.HasSnapshot && locks.Find(held => !held.Request.HasEnded && !transaction.Locks.Contains(held)) is { } newer)
            Warnings.OnSnapshotBeforeLock(newer);
        transaction.DependOn(locks);
    }

    private GuardedTransaction? GetCurrentTransaction()
    {
        var identity = (object?)connection.CurrentTransaction ?? FindEnlistedScope();
        if (_transaction is not null && !_transaction.Identity.Equals(identity))
        {
            _transaction.End();
            _transaction = null;
        }

        return identity is null ? null : _transaction ??= GuardedTransaction.Create(identity);
    }

    private System.Transactions.Transaction? FindEnlistedScope()
    {
        if (connection is not ITransactionEnlistmentManager enlistment)
            return null;

        var hasScope = ApplicationTransactions.Ambient is not null || enlistment.EnlistedTransaction is not null;
        if (!hasScope || !_checker.Rows.Provider.JoinsScopes)
            return null;

        return enlistment.EnlistedTransaction ?? enlistment.CurrentAmbientTransaction;
    }

    private List<HeldLock> FindUnrecorded() => HeldLock.FromCurrentFlow() is [_, ..] locks && !FencedHandlers.Covers(Context)
        ? locks.FindAll(held => _checker.Known.GetState(held, transaction: null) == RowState.Unknown)
        : [];

    private void MarkHandedOut(IEnumerable<HeldLock> locks)
    {
        foreach (var held in locks)
            held.HasRead = true;
        _checker.WasHandedOut = true;
        OnSchemaMayHaveChanged();
    }

    private void OnSchemaMayHaveChanged()
    {
        _hasSessionChanged = true;
        _checker.Known.Clear();
    }
}
