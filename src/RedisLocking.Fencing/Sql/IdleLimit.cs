using System.Data;
using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>The time for which the server lets a transaction be idle. Disposing it removes a setting that would outlive the transaction.</summary>
internal sealed class IdleLimit(DbConnection connection, DbTransaction? transaction) : IAsyncDisposable
{
    // The range of a TTL.
    private static readonly TimeSpan Least = TimeSpan.FromMilliseconds(100), Most = TimeSpan.FromHours(24);

    private string? _undo;

    public static TimeSpan Checked(TimeSpan idleLimit) =>
        idleLimit >= Least && idleLimit <= Most ? idleLimit : throw new ArgumentOutOfRangeException(nameof(idleLimit), idleLimit, "An idle limit is 100 ms to 24 h.");

    public async Task SetAsync(SqlSession session, SqlTable table, TimeSpan limit, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // Not cancelled, because the setting could then stay without a way to undo it. It waits for no lock.
        if ((SqlDatabase.Of(connection) ?? table.Database) is { } database)
            _undo = await database.LimitIdleTimeAsync(session, limit, CancellationToken.None).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _undo, null) is not { } undo || connection.State != ConnectionState.Open)
            return;

        try
        {
            var session = (transaction is null ? null : LocalTransaction.Find(transaction)) ?? new SqlSession(connection);

            // Outside of the caller's flow, because MySql.Data refuses commands once the scope around them is complete.
            Task undone;
            using (ExecutionContext.SuppressFlow())
                undone = Task.Run(() => session.ExecuteAsync(undo, [], CancellationToken.None));
            await undone.ConfigureAwait(false);
        }
        catch (Exception failure) when (SqlSession.IsFailureOfConnection(failure))
        {
            // Usually the limit has ended the connection. An exception here would hide the outcome of the transaction.
        }
    }
}
