using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Logs warnings about uses of a context that fencing can't fully protect. Each warning is logged once per endpoint or message type.</summary>
internal sealed class FenceWarnings(DbContext context, bool anyContextRecordsTokenOnAcquire)
{
    // SQLSTATE values.
    private const string UntranslatableCharacter = "22P05";
    private const string SerializationFailure = "40001";
    private const string LockNotAvailable = "55P03";
    private const string QueryCanceled = "57014";

    public string ContextName => context.GetType().Name;

    /// <summary>Logs how to fix a failed statement on the fence table, if the error has a known remedy.</summary>
    /// <param name="held">The lock whose token was checked.</param>
    /// <param name="failure">The error.</param>
    /// <param name="neededServerConnection">Whether the statement might have waited for a connection pooler.</param>
    public static void OnStatementFailed(HeldLock? held, DbException failure, bool neededServerConnection)
    {
        if (FindRemedy(failure, neededServerConnection) is { } remedy)
            held?.Request.WarnOnce(FencingLog.FenceTableStatementFailed, remedy);
    }

    public void BeforeCommand(LockSet locks, CheckedTransaction? transaction, FenceSteps steps)
    {
        if (steps.HasFlag(FenceSteps.WarnOfSharedLock))
            RunningRequest.Innermost?.WarnOnce(FencingLog.WriteUnderSharedLock, ContextName);
        if (steps.HasFlag(FenceSteps.WarnOfUnguardedSql))
            OnUnguardedSql();
        if (!steps.HasFlag(FenceSteps.TrackWrite))
            return;

        // Warn of a second commit under one lease. If the lease is lost between the two, only the first one is stored.
        var committed = locks.Find(held => HasCommittedInOtherTransaction(held, transaction) && !held.HasIndependentCommits);
        committed?.Request.WarnOnce(FencingLog.SecondCommitUnderLease, ContextName);
    }

    /// <summary>
    /// Logs a warning for a second query under a read lock, unless both queries use the same snapshot. Read locks aren't fenced, so a writer that was
    /// paused and lost its lock could commit between the two queries.
    /// </summary>
    public void BeforeUnfencedRead(CheckedTransaction? transaction)
    {
        var reader = RunningRequest.Find(static request => request is { Lease: not null, Policy.Mode: LockMode.Read });
        if (reader is not { Lease: { } lease })
            return;

        // Without repeatable reads, each read sees a different state of the database, which a new object represents.
        var snapshot = transaction is { IsOpen: true, HasRepeatableReads: true } ? transaction.Identity : new object();
        var firstRead = LeaseStates.From(lease).GetOrAdd(new FirstRead(snapshot));
        if (!firstRead.Snapshot.Equals(snapshot))
            reader.WarnOnce(FencingLog.SecondReadUnderReadLock, ContextName);
    }

    /// <summary>Reports a write that has passed its check, but might depend on a read from before the token was recorded.</summary>
    /// <remarks>Either the fence has seen such a read, or <c>RecordTokenOnAcquire</c> couldn't protect the reads that the fence doesn't see.</remarks>
    public void OnWriteChecked(IEnumerable<HeldLock> locks)
    {
        if (locks.FirstOrDefault(held => held.HasUnprotectedRead) is { } unprotected)
            unprotected.Request.WarnOnce(FencingLog.ReadWithoutRecordedToken, ContextName);
        if (anyContextRecordsTokenOnAcquire)
            RunningRequest.Find(HasAcquiredLockWithoutScope)?.WarnOnce(FencingLog.TokenNotRecordedOnAcquire, ContextName);
    }

    public void OnUnguardedSql() => RunningRequest.Innermost?.WarnOnce(FencingLog.UnguardedSql, ContextName);

    public void OnWriteAfterRequest(RunningRequest request) => request.WarnOnce(FencingLog.SavedAfterRequest, ContextName);

    public void OnConnectionOpenedByApplication(RunningRequest request)
    {
        if (!request.IsFenced && HeldLock.From(request).Count > 0)
            request.WarnOnce(FencingLog.ConnectionOpenedByApplication, ContextName);
    }

    public void OnMissingTable(HeldLock held, SqlEffect effect)
    {
        if (effect is SqlEffect.RawQuery or SqlEffect.RawWrite)
            held.Request.WarnOnce(FencingLog.SqlWithoutFenceTable, ContextName);
    }

    // A request has no Transactions if its service scope is unknown. A shared lease was acquired by an enclosing request, which is examined separately.
    private static bool HasAcquiredLockWithoutScope(RunningRequest request) =>
        request is { Transactions: null, Lease: { } lease } && !lease.IsShared() && HeldLock.From(request).Count > 0;

    private static bool HasCommittedInOtherTransaction(HeldLock held, CheckedTransaction? current) =>
        held.WrittenIn is { HasCommitted: true, HasFailedSave: false } previous && previous != current;

    private static string? FindRemedy(DbException failure, bool neededServerConnection) => failure switch
    {
        _ when failure.IsPermissionDenied() =>
            "The database user needs write permission on that table, even for read-only requests. "
            + "For a job or leader service that only reads, set IsFenced to false in its options",
        { SqlState: UntranslatableCharacter } =>
            "The lock name contains a character that the database encoding does not support. Add |hash to the placeholder that contains it",
        _ when IsConcurrentUpdate(failure) =>
            "At REPEATABLE READ and above, this happens if another holder has used the lock since the transaction's first read. Retry the request",

        // PostgreSQL reports its own timeouts with these states, so such a statement has reached the server.
        { SqlState: not (LockNotAvailable or QueryCanceled) } when neededServerConnection && IsTimeout(failure) => FencingLog.WaitAdvice,
        _ when IsTimeout(failure) =>
            "It probably waited for the transaction of a previous holder. On PostgreSQL, such a transaction is terminated once it has been idle "
            + "for the TTL. On MySQL, lower IdleLimit. On SQL Server, end the blocking session. On SQLite, it waits for any writer",
        _ => null,
    };

    // PostgreSQL reports the source file of each error. The ordinary conflicts of SERIALIZABLE, which the fence doesn't cause, come from predicate.c.
    private static bool IsConcurrentUpdate(DbException failure) =>
        failure.SqlState is SerializationFailure && failure.Data["File"] is not (null or "predicate.c");

    // The drivers have no common error code for a timeout, so the message is also examined. SQLite reports "database is locked".
    private static bool IsTimeout(DbException failure) =>
        failure.InnerException is TimeoutException
        || failure.SqlState is LockNotAvailable or QueryCanceled
        || failure.Message.Contains("timeout", StringComparison.OrdinalIgnoreCase)
        || failure.Message.Contains("is locked", StringComparison.Ordinal);

    private sealed record FirstRead(object Snapshot) : ILeaseState;
}
