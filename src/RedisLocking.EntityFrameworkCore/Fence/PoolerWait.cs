using System.Reflection;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>Keeps the synchronous token check of <c>GetDbTransaction()</c> from waiting for a connection pooler such as PgBouncer.</summary>
/// <remarks>
/// Npgsql sends BEGIN with the first statement of a transaction, so that statement waits for a server connection. If every thread of the pool blocks in it,
/// the transactions that have the server connections can't continue.
/// <para>
/// The remedy is to await another statement first. That costs a round trip, and occupies a server connection from then on. If the handler then waits for
/// another system or a second connection, it can exceed the server's idle timeout or deadlock the pool. The remedy therefore applies only to an endpoint or
/// message type whose previous checks, behind a pooler, have directly followed the start of the transaction.
/// </para>
/// </remarks>
internal sealed class PoolerWait(IRelationalConnection connection, FenceChecker checker, TransactionTracker transactions, BlockingRequests blockingRequests)
{
    // Unlike a query, this statement creates no snapshot, and can precede SET TRANSACTION.
    private const string StatementWithoutEffect = "SHOW transaction_read_only";

    private static readonly TimeSpan LongBlockingTime = TimeSpan.FromSeconds(1);

    // A delay up to the first limit enables the remedy, and is shorter than most calls to another system. A delay above the second limit suspends it. A delay
    // in between changes nothing, because a burst can preempt a thread for that long, which is when the remedy is needed.
    private static readonly TimeSpan MaxImmediateDelay = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan MaxSchedulingDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Gets a value indicating whether the current request should call <see cref="WaitForServerConnectionAsync"/> in a new transaction.</summary>
    public bool MayBlock => blockingRequests.ContainsCurrent;

    /// <summary>Waits until the pooler has assigned a server connection to the current transaction, if there is one.</summary>
    public async Task WaitForServerConnectionAsync(CancellationToken cancellationToken)
    {
        // Tenants of one context type can have different database providers.
        if (!checker.Rows.Provider.HasPoolers || transactions.GetCurrent() is not { HasSentStatement: false } transaction)
            return;
        if (transaction.FindSession(connection.DbConnection) is not { } session)
            return;

        transaction.OnStatementSent();
        session.CommandTimeout = connection.CommandTimeout;
        await session.ExecuteAsync(StatementWithoutEffect, [], cancellationToken).ConfigureAwait(false);
        transaction.OnUnusedSince(ReadRequestClock());
    }

    /// <summary>Starts to measure the delay of the synchronous check. Call this wherever <see cref="WaitForServerConnectionAsync"/> could apply.</summary>
    public void OnTransactionAvailable()
    {
        if (transactions.Latest is { HasSentStatement: false } transaction)
            transaction.OnUnusedSince(ReadRequestClock());
    }

    /// <summary>Returns how long the handler has left its transaction unused, or null if that wasn't being measured.</summary>
    public TimeSpan? StopMeasuringDelay()
    {
        var delay = transactions.Latest?.UnusedSince?.Elapsed;
        transactions.Latest?.OnUnusedSince(time: null);
        return delay;
    }

    /// <summary>Performs a check whose caller blocks its thread, and logs a warning if it might have waited for a pooler for a long time.</summary>
    public async Task CheckSynchronouslyAsync(LockSet locks, RowCheck check, TimeSpan? delay)
    {
        if (delay > MaxSchedulingDelay)
            blockingRequests.OnDelayedCheck();

        var start = new ClockReading(locks[0].Time);
        var needsServerConnection = checker.Rows.Provider.HasPoolers && check.Transaction is not { HasSentStatement: true };
        try
        {
            await checker.EnsureRowStateAsync(locks, check with { IsSynchronous = true }, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            if (needsServerConnection)
                OnThreadBlocked(locks[0], check.Transaction, start.Elapsed, wasImmediate: delay <= MaxImmediateDelay);
        }
    }

    private static ClockReading? ReadRequestClock() =>
        RunningRequest.Innermost is { } request ? new ClockReading(request.Transactions?.Time ?? TimeProvider.System) : null;

    private void OnThreadBlocked(HeldLock held, CheckedTransaction? transaction, TimeSpan duration, bool wasImmediate)
    {
        if (transaction?.SessionId is long sessionId)
        {
            if (IsDirectConnectionTo(sessionId))
                return;
            if (wasImmediate)
                blockingRequests.OnImmediateCheck();
        }

        if (duration >= LongBlockingTime)
            held.Request.WarnOnce(FencingLog.ThreadBlockedByCheck, checker.Warnings.ContextName);
    }

    // A pooler gives its clients an invented process ID. NpgsqlConnection.ProcessID is public, but this package doesn't reference the driver.
    private bool IsDirectConnectionTo(long sessionId)
    {
        var driverConnection = connection.DbConnection;
        try
        {
            return driverConnection.GetType().GetProperty("ProcessID")?.GetValue(driverConnection) is int processId && processId == sessionId;
        }
        catch (TargetInvocationException)
        {
            return true; // The connection is broken, so there is no evidence of a pooler.
        }
    }
}
