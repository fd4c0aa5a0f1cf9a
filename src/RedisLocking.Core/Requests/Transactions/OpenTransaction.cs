using System.Data.Common;
using System.Runtime.ExceptionServices;
using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Represents the transaction of a fenced endpoint or message. It commits only if none of the leases that it depends on is lost.</summary>
/// <remarks>
/// An endpoint or message is fenced if it has the <c>[Fenced]</c> attribute. A guard is a lease whose fencing token the database checks in the transaction. A
/// nested request is a locked message that is sent while the transaction is open.
/// </remarks>
internal sealed class OpenTransaction
{
    private readonly IFencedWork _work;
    private readonly IFencedTransaction _database;
    private readonly OpenTransaction? _outer;
    private readonly List<ILockLease> _leases = [];
    private volatile ILockLease[] _guards = []; // Volatile, because requests in other scopes read it.
    private Exception? _failure;
    private bool _hasNestedRequests;
    private bool _isCommitSent;

    public OpenTransaction(IFencedWork work, IFencedTransaction database, IServiceProvider scope, OpenTransaction? outer)
    {
        _work = work;
        _database = database;
        _outer = outer;
        Scope = scope;
        DeferredLeases = outer?.DeferredLeases ?? new DeferredLeaseSet();
    }

    public IServiceProvider Scope { get; }

    /// <summary>Gets the leases of nested requests. All transactions of one scope share them, and the outermost transaction releases them.</summary>
    public DeferredLeaseSet DeferredLeases { get; }

    public AfterCommitCallbacks AfterCommitCallbacks { get; } = new();

    /// <inheritdoc cref="IFencedTransaction.IsJoined"/>
    public bool IsJoined => _database.IsJoined;

    public bool HasCommitted { get; private set; }

    public static LockUnavailableException CreateUnavailableException(ILockLease lease, Exception failure) =>
        new(lease.Name, $"The transaction under lock '{lease.Name}' failed because of a database error: {failure.Message}", failure)
        {
            IsDatabaseFailure = true,
        };

    /// <summary>Returns this transaction or an enclosing one if it belongs to the given fencing implementation, and otherwise null.</summary>
    public OpenTransaction? Find(IFencedWork work) => _work.Equals(work) ? this : _outer?.Find(work);

    /// <summary>Determines whether the database has checked the fencing token of this single-lock lease in this transaction.</summary>
    public bool IsGuardedBy(ILockLease lease) => Array.Exists(_guards, guard => guard.Name == lease.Name && guard.LeaseId == lease.LeaseId);

    /// <summary>Makes this transaction and all enclosing ones depend on the lease of a nested request.</summary>
    /// <inheritdoc cref="DependOnAsync"/>
    public async Task DependOnNestedLeaseAsync(ILockLease lease, bool isGuard, CancellationToken cancellationToken)
    {
        _hasNestedRequests = true;
        if (_outer is not null)
            await _outer.DependOnNestedLeaseAsync(lease, isGuard, cancellationToken).ConfigureAwait(false);
        await DependOnAsync(lease, isGuard, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Makes the commit fail if the lease is lost before it.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="isGuard"><see langword="true"/> if the database must also check the lease's fencing token.</param>
    /// <param name="cancellationToken">A token that cancels the wait for a previous transaction of the same lock.</param>
    public async Task DependOnAsync(ILockLease lease, bool isGuard, CancellationToken cancellationToken)
    {
        ThrowIfFailed();
        var individualLeases = lease.Flatten();
        var newLeases = individualLeases.Except(_leases).ToArray();
        _leases.AddRange(newLeases);
        if (!isGuard || individualLeases.All(IsGuardedBy))
            return;

        try
        {
            await _database.GuardAsync(lease, cancellationToken).ConfigureAwait(false);
            _guards = [.. _guards, .. individualLeases];
        }
        catch (Exception failure)
        {
            _failure = DatabaseErrors.IsOutage(failure) ? CreateUnavailableException(lease, failure) : failure;
            ExceptionDispatchInfo.Throw(_failure);
        }
    }

    /// <inheritdoc cref="IFencedTransaction.MarkOutcomeUnknownAsync"/>
    public async Task MarkOutcomeUnknownAsync(AnswerToKeep outcomeUnknown, CancellationToken cancellationToken)
    {
        try
        {
            await _database.MarkOutcomeUnknownAsync(outcomeUnknown, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (DatabaseErrors.IsOutage(failure) && _leases is [var lease, ..])
        {
            throw CreateUnavailableException(lease, failure);
        }
    }

    /// <summary>
    /// Runs the handler of a nested fenced request. Its writes can't be rolled back separately, so an exception from it prevents the commit, even if it's
    /// caught.
    /// </summary>
    public async Task<TResult> RunOrPreventCommitAsync<TResult>(Func<Task<TResult>> work)
    {
        try
        {
            return await work().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            PreventCommit(failure);
            throw;
        }
    }

    /// <summary>Reports that the handler has rejected its input, so that it leaves its changes unsaved on purpose.</summary>
    /// <remarks>This has no effect after a nested request, because the changes might be ones that its handler has forgotten to save.</remarks>
    public void OnInputRejected()
    {
        if (!_hasNestedRequests)
            _database.DiscardChangesIfNothingIsSaved();
    }

    /// <summary>Prevents the commit, because a part of the work has failed.</summary>
    public void PreventCommit(Exception failure) => _failure ??= failure;

    /// <summary>Writes the stored response, if there is one, and commits.</summary>
    /// <exception cref="LockLostException">A lease was lost or rejected. Nothing is committed.</exception>
    /// <exception cref="LockUnavailableException">The database failed. Either nothing is committed, or a retry finds the stored response.</exception>
    /// <exception cref="InvalidOperationException">A handler in the transaction has thrown, and the exception was caught. Nothing is committed.</exception>
    public async Task CommitAsync(AnswerToKeep? response, CancellationToken cancellationToken)
    {
        ThrowIfFailed();
        try
        {
            ThrowIfLostOrCanceled();
            if (response is not null)
            {
                await _database.KeepAsync(response, cancellationToken).ConfigureAwait(false);
                ThrowIfLostOrCanceled();
            }

            _isCommitSent = true;
            await _database.CommitAsync().ConfigureAwait(false);
            HasCommitted = true;
        }
        catch (Exception failure) when (IsRetryableOutage(failure) && _leases is [var lease, ..])
        {
            throw CreateUnavailableException(lease, failure);
        }

        bool IsRetryableOutage(Exception failure) => DatabaseErrors.IsOutage(failure) && (!_isCommitSent || CanRetry(failure, response));

        void ThrowIfLostOrCanceled()
        {
            FindLostLease()?.ThrowIfLost();
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>
    /// Returns the lost lease that probably caused a failure, or null. If a lock holder is paused for too long, the database terminates its transaction,
    /// and the holder can then get any driver exception. The result is null if the commit was already sent, because it might have succeeded. It's also
    /// null if the failure is already a <see cref="LockLostException"/>.
    /// </summary>
    public ILockLease? FindCausingLoss(Exception failure) => _isCommitSent || failure is LockLostException ? null : FindLostLease();

    // A commit without a reply might have succeeded, so a retry is safe only if it would find the stored response. SQLSTATE class 40 indicates a rollback,
    // except for 40002 (constraint violation) and 40003 (completion unknown).
    private static bool CanRetry(Exception failure, AnswerToKeep? response)
    {
        var isRolledBack = failure is DbException { SqlState: ['4', '0', ..] and not ("40002" or "40003") };
        var isPermanent = failure is DbException { IsTransient: false };
        return isRolledBack || (response is not null && !isPermanent);
    }

    private ILockLease? FindLostLease() => _leases.Find(static lease => lease.Lost.IsCancellationRequested);

    private void ThrowIfFailed()
    {
        if (_failure is LockException)
            ExceptionDispatchInfo.Throw(_failure);
        if (_failure is not null)
        {
            throw new InvalidOperationException(
                "The fenced transaction cannot be committed, because a handler in it threw an exception that was caught. Catch or retry outside of the "
                + "transaction, such as in a behavior before cfg.AddLocking(), or let the handler return its failure as a result.",
                _failure);
        }
    }
}
