using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Prepares a transaction that is about to lock rows, so that it doesn't block other transactions indefinitely if its process is paused.</summary>
/// <remarks>
/// An <em>idle limit</em> makes the database terminate an idle transaction, even a healthy one. By default, it's therefore long while the application's code
/// runs, and is reduced to the TTL directly before the commit. A PostgreSQL transaction also has <see cref="HolderMarks"/>, so that a newer holder of the same
/// lock can terminate it sooner.
/// </remarks>
/// <param name="connection">The connection of the context.</param>
/// <param name="rows">The fence table of the context.</param>
/// <param name="configuredLimit">The value of <see cref="DbContextFencingOptions.IdleLimit"/>.</param>
internal sealed class PauseProtection(IRelationalConnection connection, FenceRows rows, TimeSpan? configuredLimit)
{
    // EF Core reports no event when it disposes the transaction of a failed save, so a limit that remains on the connection is removed before it closes.
    private IAsyncDisposable? _limitOfSave;

    /// <summary>Protects the transaction of a check that locks fence rows. On PostgreSQL, the statements are sent with the session's next command.</summary>
    public Task BeforeLockingAsync(FencedTransaction session, RowCheck check, LockSet locks, CancellationToken cancellationToken)
    {
        var transaction = check.Transaction!;
        if (!check.IsCommitNext)
            return ProtectAsync(session, transaction, cancellationToken);

        var limit = configuredLimit ?? DefaultIdleLimits.GetPauseThreshold(locks[0].Lease);
        return LimitIdleTimeAsync(session, transaction, limit, cancellationToken);
    }

    /// <summary>Protects a transaction before it writes. The next holder can wait for the written rows, although the fence rows aren't locked yet.</summary>
    public async Task BeforeWriteAsync(CheckedTransaction transaction, CancellationToken cancellationToken)
    {
        if (transaction.ProtectedLocks == transaction.Locks || transaction.FindSession(connection.DbConnection) is not { } session)
            return;

        session.CommandTimeout = connection.CommandTimeout;
        await ProtectAsync(session, transaction, cancellationToken).ConfigureAwait(false);
        await session.SendAppendedAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns how long the transaction can be idle while the application's code runs, or null if it has no limit.</summary>
    public TimeSpan? FindLimit(CheckedTransaction transaction)
    {
        if (configuredLimit is { } limit)
            return limit == Timeout.InfiniteTimeSpan ? null : limit;

        // The application's code runs in a hidden transaction only between the rows of a query, which it can read as slowly as it would without the fence.
        if (transaction.IsHidden)
            return null;

        // The transaction can outlive the call to RunWithFenceAsync, so the async flow alone doesn't identify that work.
        var hasOnlyRequestLocks = transaction.Locks.TrueForAll(static held => held.Request.Kind is not (RequestKind.Work or RequestKind.Job));
        return hasOnlyRequestLocks ? DefaultIdleLimits.FindForHandler(transaction.Locks.Select(static held => held.Lease)) : null;
    }

    /// <summary>Removes the idle limit that a failed save has left on the connection. The connection must still be open.</summary>
    public ValueTask BeforeConnectionClosesAsync() => Interlocked.Exchange(ref _limitOfSave, null)?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task ProtectAsync(FencedTransaction session, CheckedTransaction transaction, CancellationToken cancellationToken)
    {
        var added = transaction.Locks.Except(transaction.ProtectedLocks);
        transaction.OnProtected();
        if (configuredLimit is null)
            rows.Mark(session, transaction, added);

        // On MySQL, the limit remains on the connection, and can't be removed after a TransactionScope or a streamed query.
        var staysOnConnection = rows.Provider.HasSessionIdleLimit;
        var canRemoveLimit = !staysOnConnection || transaction is { DriverTransaction: not null, IsHidden: false };
        if (!canRemoveLimit || FindLimit(transaction) is not { } limit)
            return;

        var hadLimit = transaction.IdleLimitRemover is not null;
        await LimitIdleTimeAsync(session, transaction, limit, cancellationToken).ConfigureAwait(false);
        if (staysOnConnection && !hadLimit && transaction.IdleLimitRemover is { } idleLimit)
            ScheduleRemoval(transaction, idleLimit);
    }

    private void ScheduleRemoval(CheckedTransaction transaction, IAsyncDisposable idleLimit)
    {
        if (transaction.ScheduleIdleLimitRemoval is { } schedule)
            schedule(idleLimit);
        else
            _limitOfSave = idleLimit;
    }

    private async Task LimitIdleTimeAsync(FencedTransaction session, CheckedTransaction transaction, TimeSpan limit, CancellationToken cancellationToken)
    {
        var isStricter = transaction.IdleLimit is null || limit < transaction.IdleLimit;
        if (limit == Timeout.InfiniteTimeSpan || !isStricter || !rows.Provider.HasIdleLimit)
            return;

        var remover = await rows.LimitIdleTimeAsync(session, limit, cancellationToken).ConfigureAwait(false);
        transaction.OnIdleLimitSet(limit, remover);
    }
}
