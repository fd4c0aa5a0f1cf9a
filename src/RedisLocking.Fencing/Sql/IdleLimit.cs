using System.Data;
using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>
/// Limits how long the database server lets a transaction be idle. Disposing the instance removes any setting that would outlive the transaction.
/// </summary>
internal sealed class IdleLimit(DbConnection connection, DbTransaction? transaction) : IAsyncDisposable
{
    // The same range as for a TTL.
    private static readonly TimeSpan Min = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Max = TimeSpan.FromHours(24);

    private string? _undoStatement;

    public static TimeSpan Validate(TimeSpan idleLimit) =>
        idleLimit >= Min && idleLimit <= Max
            ? idleLimit
            : throw new ArgumentOutOfRangeException(nameof(idleLimit), idleLimit, "The idle limit must be 100 ms to 24 h.");

    public async Task SetAsync(SqlSession session, SqlTable table, TimeSpan limit, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // This call isn't cancelable, because the setting could otherwise be applied without a way to undo it. It doesn't wait for any lock.
        if ((SqlDatabase.Find(connection) ?? table.Database) is { } database)
            _undoStatement = await database.LimitIdleTimeAsync(session, limit, CancellationToken.None).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        var undoStatement = Interlocked.Exchange(ref _undoStatement, null);
        if (undoStatement is null || connection.State != ConnectionState.Open)
            return;

        try
        {
            var openTransaction = transaction is null ? null : LocalTransaction.Find(transaction);
            var session = openTransaction ?? new SqlSession(connection);

            // Run outside of the caller's async flow, because MySql.Data rejects commands after the enclosing TransactionScope is completed.
            Task undoTask;
            using (ExecutionContext.SuppressFlow())
                undoTask = Task.Run(() => session.ExecuteAsync(undoStatement, [], CancellationToken.None));
            await undoTask.ConfigureAwait(false);
        }
        catch (Exception failure) when (SqlSession.IsConnectionFailure(failure))
        {
            // The limit has probably terminated the connection. Throwing here would hide the outcome of the transaction.
        }
    }
}
