using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Lets a request pause or fail within a step, before EF Core sends a command or begins or commits a transaction.</summary>
internal sealed class CommandWatcher : IDbCommandInterceptor, IDbTransactionInterceptor, IDbConnectionInterceptor
{
    /// <summary>Reports the commands after they have run, without an interceptor, so that the fence can combine them with its statements.</summary>
    public static void ObserveWithoutInterceptor(DbContextOptionsBuilder options) => options.LogTo(
        static (eventId, _) => eventId == RelationalEventId.CommandExecuted,
        static eventData => (((CommandEventData)eventData).Context as OracleDb)?.Request?.Pause.OnCommand());

    public InterceptionResult<DbDataReader> ReaderExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result) =>
        BeforeCommand(eventData, result);

    public ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default) =>
        new(BeforeCommand(eventData, result));

    public InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result) =>
        BeforeCommand(eventData, result);

    public ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(BeforeCommand(eventData, result));

    public InterceptionResult<DbTransaction> TransactionStarting(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result) =>
        ReachPausePoint(eventData, "a begin", result);

    public ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection, TransactionStartingEventData eventData, InterceptionResult<DbTransaction> result,
        CancellationToken cancellationToken = default) =>
        new(ReachPausePoint(eventData, "a begin", result));

    public InterceptionResult TransactionCommitting(DbTransaction transaction, TransactionEventData eventData, InterceptionResult result) =>
        ReachPausePoint(eventData, "a commit", result);

    public ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        new(ReachPausePoint(eventData, "a commit", result));

    public void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData) => Drivers.DisableDiskSync(connection);

    public Task ConnectionOpenedAsync(DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        ConnectionOpened(connection, eventData);
        return Task.CompletedTask;
    }

    private static T BeforeCommand<T>(CommandEventData eventData, T result)
    {
        if (eventData.Context is OracleDb { Request: { } request })
            request.BeforeCommand(isQuery: eventData.CommandSource == CommandSource.LinqQuery);
        return result;
    }

    private static T ReachPausePoint<T>(DbContextEventData eventData, string action, T result)
    {
        (eventData.Context as OracleDb)?.Request?.Pause.ReachPausePoint($"before {action}");
        return result;
    }
}
