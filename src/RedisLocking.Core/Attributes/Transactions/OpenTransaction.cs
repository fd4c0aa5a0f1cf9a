using System.Data.Common;
using System.Runtime.ExceptionServices;
using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>The transaction of a fenced endpoint or message. It knows the leases that it depends on, and commits only if none is lost.</summary>
internal sealed class OpenTransaction
{
    private readonly IFencedWork _work;
    private readonly IFencedTransaction _database;
    private readonly OpenTransaction? _outer;
    private readonly List<ILockLease> _leases = [];
    private volatile ILockLease[] _guards = []; // Requests of other scopes read it.
    private Exception? _failure;
    private bool _isCommitSent;

    public OpenTransaction(IFencedWork work, IFencedTransaction database, IServiceProvider scope, OpenTransaction? outer)
    {
        _work = work;
        _database = database;
        _outer = outer;
        Scope = scope;
        Kept = outer?.Kept ?? new KeptLeases();
    }

    public IServiceProvider Scope { get; }

    /// <summary>The leases of nested requests. The transactions of one scope share them, and the outermost releases them.</summary>
    public KeptLeases Kept { get; }

    public LaterWork LaterWork { get; } = new();

    /// <inheritdoc cref="IJoinsTransactions.IsJoined"/>
    public bool IsJoined => _database is IJoinsTransactions { IsJoined: true };

    public bool HasCommitted { get; private set; }

    public static LockUnavailableException Unavailable(ILockLease lease, Exception failure) =>
        new(lease.Name, $"The transaction under lock '{lease.Name}' failed in its database: {failure.Message}", failure);

    /// <summary>Returns this transaction or one around it, if it belongs to that work.</summary>
    public OpenTransaction? Find(IFencedWork work) => _work.Equals(work) ? this : _outer?.Find(work);

    public bool IsGuardedBy(ILockLease single) => Array.Exists(_guards, guard => guard.Name == single.Name && guard.LeaseId == single.LeaseId);

    /// <summary>Makes this transaction, and those around it, depend on the lease of a nested request.</summary>
    /// <inheritdoc cref="DependOnAsync"/>
    public async Task NestAsync(ILockLease lease, bool guards, CancellationToken cancellationToken)
    {
        if (_outer is not null)
            await _outer.NestAsync(lease, guards, cancellationToken).ConfigureAwait(false);
        await DependOnAsync(lease, guards, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Prevents the commit if the lease is lost before it.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="guards">Whether the database checks its token too.</param>
    /// <param name="cancellationToken">Cancels the wait for an earlier transaction of the lock.</param>
    public async Task DependOnAsync(ILockLease lease, bool guards, CancellationToken cancellationToken)
    {
        ThrowIfFailed();
        var singles = lease.Flatten();
        _leases.AddRange(singles.Except(_leases).ToArray());
        if (!guards || singles.All(IsGuardedBy))
            return;

        try
        {
            await _database.GuardAsync(lease, cancellationToken).ConfigureAwait(false);
            _guards = [.. _guards, .. singles];
        }
        catch (Exception failure)
        {
            _failure = DatabaseErrors.IsOutage(failure) ? Unavailable(lease, failure) : failure;
            ExceptionDispatchInfo.Throw(_failure);
        }
    }

    /// <inheritdoc cref="IAnswerMarker.MarkAsync"/>
    public async Task MarkAsync(AnswerToKeep outcomeUnknown, CancellationToken cancellationToken)
    {
        try
        {
            await ((_database as IAnswerMarker)?.MarkAsync(outcomeUnknown, cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (Exception failure) when (DatabaseErrors.IsOutage(failure) && _leases is [var lease, ..])
        {
            throw Unavailable(lease, failure);
        }
    }

    /// <summary>Runs the handler of a fenced request. What it has written cannot be rolled back alone, so its exception prevents the commit, even if it is caught.</summary>
    public async Task<TResult> JoinAsync<TResult>(Func<Task<TResult>> work)
    {
        try
        {
            return await work().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Fail(failure);
            throw;
        }
    }

    /// <summary>Prevents the commit, because a part of the work has failed.</summary>
    public void Fail(Exception failure) => _failure ??= failure;

    /// <summary>Writes the answer, if there is one, and commits.</summary>
    /// <exception cref="LockLostException">Nothing is committed.</exception>
    /// <exception cref="LockUnavailableException">Nothing is committed, or the answer tells a repeated request what is.</exception>
    public async Task CommitAsync(AnswerToKeep? answer, CancellationToken cancellationToken)
    {
        ThrowIfFailed();
        try
        {
            ThrowIfStopped();
            if (answer is not null)
            {
                await _database.KeepAsync(answer, cancellationToken).ConfigureAwait(false);
                ThrowIfStopped();
            }

            _isCommitSent = true;
            await _database.CommitAsync().ConfigureAwait(false);
            HasCommitted = true;
        }
        catch (Exception failure) when (DatabaseErrors.IsOutage(failure) && (!_isCommitSent || MayRepeat(failure, answer)) && _leases is [var lease, ..])
        {
            throw Unavailable(lease, failure);
        }

        void ThrowIfStopped()
        {
            FindLost()?.ThrowIfLost();
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>
    /// Returns the lost lease that explains a failure, or null. A database ends the transaction of a paused holder, which then fails with any
    /// exception of its driver.
    /// </summary>
    public ILockLease? FindLossBehind(Exception failure) => _isCommitSent || failure is LockLostException ? null : FindLost();

    // A commit without a reply may have happened. SQLSTATE class 40 says that it has not, except for "completion unknown".
    private static bool MayRepeat(Exception failure, AnswerToKeep? answer) =>
        failure is DbException { SqlState: ['4', '0', ..] and not ("40002" or "40003") }
        || (answer is not null && failure is not DbException { IsTransient: false });

    private ILockLease? FindLost() => _leases.Find(static lease => lease.Lost.IsCancellationRequested);

    private void ThrowIfFailed()
    {
        if (_failure is LockException)
            ExceptionDispatchInfo.Throw(_failure);
        if (_failure is not null)
        {
            throw new InvalidOperationException(
                "The fenced transaction commits nothing, because a handler in it has thrown, and the exception was caught. Catch or retry outside of the "
                + "transaction, such as in a behavior before cfg.AddLocking(), or let the handler return its failure as a result.",
                _failure);
        }
    }
}
