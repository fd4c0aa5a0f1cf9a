using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Guards;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>
/// Fences what one context does under the locks of its flow, in the transactions that the application has. It claims each lock before the first
/// command, and holds its row when a transaction commits. If that commit may not pass through EF, it holds the row before the first write.
/// </summary>
/// <param name="connection">The connection of the context.</param>
/// <param name="idleLimit">The option of that name.</param>
/// <param name="opens">Knows who opens the connection.</param>
/// <param name="interceptors">Those of the application. They can send SQL that EF does not show.</param>
internal sealed partial class ContextFence(IRelationalConnection connection, TimeSpan? idleLimit, ConnectionOpens opens, IInterceptor[] interceptors)
{
    private readonly LockClaims _claims = new(connection, idleLimit);
    private readonly TrackedUnderLocks _tracked = new(connection.Context);
    private readonly LimitWarnings _warnings = new(connection.Context.GetType().Name);
    private GuardedTransaction? _transaction;
    private bool _hasSessionChanged;

    public ConnectionOpens Opens => opens;

    /// <summary>Whether the fence has rolled the transaction back.</summary>
    public bool HasRefused => _transaction?.Refusal is not null;

    /// <summary>Whether a claim is due that would wait for any transaction that writes.</summary>
    public bool NeedsTheWriter => Unclaimed().Count > 0 && _claims.Rows.Provider.HasOneWriter;

    private DbContext Context => connection.Context;

    /// <summary>
    /// Whether a <c>TransactionScope</c> was begun under locks that no context has claimed yet. Then the claims can precede it. Later, the scope
    /// may have the last connection of the pool.
    /// </summary>
    public bool CanClaimBefore(System.Transactions.Transaction scope) =>
        !scope.Equals(_transaction?.Identity) && Unclaimed() is [_, ..]
        && HeldLock.OfFlow().TrueForAll(held => held.Request.AmbientAtStart != scope && !held.HasRead && !held.WasRaised);

    /// <summary>Claims the locks before a transaction begins, whose rollback would undo a claim. The next command reports a refusal.</summary>
    public async Task ClaimEarlyAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (connection.DbConnection.State == ConnectionState.Open && Unclaimed() is [_, ..] locks && Current() is null)
                await _claims.ClaimAsync(locks, transaction: null, SqlEffect.Read, cancellationToken).ConfigureAwait(false);
        }
        catch (LockLostException)
        {
            // EF would leave the connection open after an exception here.
        }
    }

    /// <summary>A new session has lost the settings of the last one, and an interceptor may have chosen a tenant for it.</summary>
    public void NoteOpened()
    {
        if (_hasSessionChanged || interceptors.OfType<IDbConnectionInterceptor>().Any())
            _claims.Forget();
        (_hasSessionChanged, _claims.WasHandedOut) = (false, false);
    }

    /// <summary>Claims the locks for the SQL that the application sends on the connection that it has opened.</summary>
    /// <exception cref="LockLostException">A later holder has claimed a lock, and the application has opened the connection without EF.</exception>
    public async Task ClaimForApplicationAsync(CancellationToken cancellationToken)
    {
        // The driver may not have joined a scope yet.
        if (ApplicationTransactions.Ambient is null && Unclaimed() is [_, ..] locks)
            await (Opens.IsThroughEF ? ClaimEarlyAsync(cancellationToken) : _claims.ClaimInEventAsync(locks)).ConfigureAwait(false);

        NoteHandedOut(HeldLock.OfFlow());
    }

    /// <summary>Call it while the application has the connection open. Only then is it known that no migration has opened it.</summary>
    public void WarnOfOpenConnection(RunningRequest? request)
    {
        if (Opens.IsOfApplication && request is not null && HeldLock.Of(request).Any() && !request.IsFenced)
            request.WarnOnce(FencingLog.ConnectionOpened, Context.GetType().Name);
    }

    /// <summary>An interceptor may choose a tenant for the transaction that is about to begin.</summary>
    public void NoteBegin()
    {
        if (interceptors.OfType<IDbTransactionInterceptor>().Any())
            _claims.Forget();
    }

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
        {
            held.IsNeededLater = true;
            _transaction?.Inside.Enqueue(held);
        }
    }

    /// <summary>Call it when a request ends that has used the context. Returns whether it leaves unsaved changes.</summary>
    /// <param name="request">The request.</param>
    /// <param name="isOfScope">Whether this is the context of the request's scope. Another thread may be using any other.</param>
    /// <param name="hasTransaction">Whether the application has a transaction open.</param>
    public bool NoteEnd(RunningRequest request, bool isOfScope, bool hasTransaction)
    {
        WarnOfOpenConnection(request);
        _warnings.CheckEnd(request);
        List<HeldLock> locks = [.. HeldLock.Of(request)];
        var hasUnsaved = isOfScope && locks.Count > 0 && !request.IsFenced && _tracked.NoteEnd(locks);
        if (hasUnsaved || hasTransaction || _transaction is { Local: null, IsOpen: true })
        {
            locks.ForEach(held => held.IsNeededLater = true);
            return hasUnsaved;
        }

        if (!isOfScope && locks.Count > 0)
            _tracked.NoteOutlived(request);
        if (request.Around is null)
            _tracked.NoteLastLockEnded();
        return false;
    }

    public void NoteSaved() => _tracked.ForgetSaved();

    /// <summary>Call it when the application takes the driver's transaction. It may read, write and commit with it, which EF does not see.</summary>
    public async Task BeforeHandOutAsync()
    {
        if (Current() is not { Refusal: null } transaction || !transaction.CollectLocks() || FencedHandlers.Covers(Context))
            return;

        // The application may ask again while it reads, when no statement can be sent.
        transaction.Effect = SqlEffect.RawWrite;
        await _claims.HoldInCallAsync(transaction.Locks.Where(held => !transaction.Holds(held)), transaction).ConfigureAwait(false);
        NoteHandedOut(transaction.Locks);
        _warnings.NoteHandedOut();
    }

    /// <param name="isHandedOut">Whether the application has the driver's transaction, with which it can have undone the claims.</param>
    /// <param name="cancellationToken">The token of the commit.</param>
    public async Task BeforeCommitAsync(bool isHandedOut, CancellationToken cancellationToken)
    {
        if (Current() is not { } transaction || !transaction.CollectLocks())
            return;

        if (isHandedOut)
            _claims.Forget();
        await _claims.HoldAsync(transaction.Locks, transaction, transaction.Effect, isCommitNext: true, cancellationToken).ConfigureAwait(false);
        if (transaction.Effect.Writes())
            _warnings.CheckWrite(transaction.Locks);
    }

    /// <summary>Holds the rows again, because the rollback gives up those that were taken after the savepoint.</summary>
    public Task AfterRollbackToSavepointAsync()
    {
        if (Current() is not { Refusal: null } transaction || transaction.ForgetHeld() is not [_, ..] held)
            return Task.CompletedTask;

        _claims.Forget();
        return _claims.HoldAsync(held, transaction, SqlEffect.Standalone, isCommitNext: false, CancellationToken.None);
    }

    /// <summary>Call it when a transaction of EF has ended or failed, while its connection is open.</summary>
    public Task AfterTransactionAsync(bool hasCommitted)
    {
        _transaction?.HasCommitted |= hasCommitted;
        return _transaction?.RemoveIdleLimitAsync() ?? Task.CompletedTask;
    }

    public void Reset()
    {
        _transaction?.End();
        (_transaction, _ofCommand, opens.IsExpected) = (null, null, false);
        _claims.Forget();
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

        return identity is null ? null : _transaction ??= GuardedTransaction.Of(identity);
    }

    private System.Transactions.Transaction? EnlistedScope() =>
        connection is ITransactionEnlistmentManager enlistment && (ApplicationTransactions.Ambient is not null || enlistment.EnlistedTransaction is not null)
        && _claims.Rows.Provider.JoinsScopes
            ? enlistment.EnlistedTransaction ?? enlistment.CurrentAmbientTransaction
            : null;

    private List<HeldLock> Unclaimed() => HeldLock.OfFlow() is [_, ..] locks && !FencedHandlers.Covers(Context)
        ? locks.FindAll(held => !_claims.IsClaimed(held, transaction: null))
        : [];

    private void NoteHandedOut(IEnumerable<HeldLock> locks)
    {
        foreach (var held in locks)
            held.HasRead = true;
        _claims.WasHandedOut = true;
        ForgetPlace();
    }

    private void ForgetPlace()
    {
        _hasSessionChanged = true;
        _claims.Forget();
    }
}
