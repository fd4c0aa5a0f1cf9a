using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>
/// Watches a statement that runs under a lock. If it's slow, the watch looks for the transaction of a previous holder through a second connection, and
/// terminates that transaction after it has been idle for the lease's TTL. Dispose the instance when the statement completes.
/// </summary>
internal sealed class PausedHolderWatch : IDisposable
{
    private const string InsufficientPrivilege = "42501";
    private const int MaxLoggedNames = 10;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly DbContext _context;
    private readonly DbConnection _connection;
    private readonly LockingTables _tables;
    private readonly FenceEntry[] _entries;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private volatile bool _isDisposed;

    private PausedHolderWatch(DbContext context, LockingTables tables, FenceEntry[] entries)
    {
        // Database.GetDbConnection() would create services that most contexts don't need otherwise.
        _connection = context.GetService<IRelationalConnection>().DbConnection;
        _context = context;
        _tables = tables;
        _entries = entries;
        _time = RunningRequest.Innermost?.Transactions?.Time ?? TimeProvider.System;

        // The second connection must not take part in the request or its TransactionScope.
        using (ExecutionContext.SuppressFlow())
            _timer = _time.CreateTimer(static watch => _ = ((PausedHolderWatch)watch!).PollAsync(), this, PollInterval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Starts a watch, or returns null if the database can't identify a previous holder.</summary>
    public static PausedHolderWatch? Start(DbContext context, LockingTables tables, FenceEntry[] entries) =>
        tables.Provider.TerminatesPausedHolders ? new PausedHolderWatch(context, tables, entries) : null;

    public void Dispose()
    {
        _isDisposed = true;
        _timer.Dispose();
    }

    private async Task PollAsync()
    {
        while (!_isDisposed)
        {
            var mayBeBlocked = await TryTerminateAsync().ConfigureAwait(false);
            if (!mayBeBlocked)
                return;

            await Task.Delay(PollInterval, _time).ConfigureAwait(false);
        }
    }

    // Returns whether another attempt can help.
    private async Task<bool> TryTerminateAsync()
    {
        await _tables.TerminationGate.WaitAsync().ConfigureAwait(false);
        try
        {
            var held = Array.FindAll(_entries, static entry => !entry.Lease!.Lost.IsCancellationRequested);
            if (_isDisposed || held.Length == 0)
                return false;

            return await TerminateAsync(held).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The watched statement is probably slow because the database is unavailable or overloaded, and reports that itself.
            return SqlSession.IsUnavailable(failure);
        }
        finally
        {
            _tables.TerminationGate.Release();
        }
    }

    // The blocking transaction can share any of the locks, such as that of a command that a job has sent.
    private static string FormatNames(FenceEntry[] held) => string.Join("', '", held.Take(MaxLoggedNames).Select(static entry => entry.Name.Value));

    private async Task<bool> TerminateAsync(FenceEntry[] held)
    {
        // Create the logger first, because the context can be disposed as soon as its statement is unblocked.
        var logger = FencingLog.CreateLogger(_context);
        var contextName = _context.GetType().Name;
        var ttl = held.Max(static entry => DefaultIdleLimits.GetPauseThreshold(entry.Lease!));
        var connection = await SecondConnection.OpenAsync(_connection, _time).ConfigureAwait(false);
        await using (connection.ConfigureAwait(false))
        {
            try
            {
                var holders = await HolderMarks.TerminatePausedAsync(new SqlSession(connection), _tables.FenceTable, held, ttl).ConfigureAwait(false);
                if (holders.TerminatedSessions is { } sessions)
                    PausedHolderLog.PausedHolderTerminated(logger, contextName, FormatNames(held), sessions);
                if (!holders.AreHidden)
                    return holders.Exist;
            }
            catch (DbException failure) when (failure.SqlState is InsufficientPrivilege)
            {
                // The role can see the session but not terminate it, which has the same remedy.
            }
        }

        PausedHolderLog.CannotTerminatePausedHolder(logger, contextName, FormatNames(held));
        return false;
    }
}
