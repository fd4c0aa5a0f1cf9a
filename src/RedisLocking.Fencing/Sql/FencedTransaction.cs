using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>Represents an open transaction of the application, in which a fence checks leases and can prevent the commit.</summary>
internal abstract class FencedTransaction(DbConnection connection, DbTransaction? transaction) : SqlSession(connection, transaction)
{
    /// <summary>Gets whether the transaction is still open, as far as its driver knows.</summary>
    public abstract bool IsOpen { get; }

    /// <summary>Gets whether the transaction is open and was begun at the <c>SERIALIZABLE</c> isolation level.</summary>
    public abstract bool IsSerializable { get; }

    /// <summary>Runs an operation in the transaction. If it fails for any reason, the transaction is aborted, so that it can't commit anything.</summary>
    /// <returns>An object that, when it's disposed, removes the limit on how long the transaction can be idle.</returns>
    public async Task<IAsyncDisposable> RunOrAbortAsync(SqlTable table, TimeSpan? idleLimit, Func<Task> operation, CancellationToken cancellationToken)
    {
        var limit = new IdleLimit(Connection, Transaction);
        try
        {
            if (idleLimit is { } maxIdleTime)
                await limit.SetAsync(this, table, maxIdleTime, cancellationToken).ConfigureAwait(false);
            await operation().ConfigureAwait(false);
            return limit;
        }
        catch
        {
            // Remove the limit first, because aborting the transaction might close the connection.
            await limit.DisposeAsync().ConfigureAwait(false);
            await AbortAsync(table.Dialect).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Runs the <see cref="SqlFenceDialect.Guard"/> statement for each entry in turn. Returns the first entry whose fencing token is rejected, or null if all
    /// are accepted.
    /// </summary>
    public async Task<FenceEntry?> GuardEachAsync(string guard, SqlTable table, FenceEntry[] entries, CancellationToken cancellationToken)
    {
        foreach (var entry in entries)
        {
            var row = await FindAsync(table.GetStatement(guard), entry.GetParameters(table), cancellationToken).ConfigureAwait(false);
            if (row is null)
                return entry;
        }

        return null;
    }

    /// <summary>Ensures that the transaction can't be committed, even if its owner ignores the exception.</summary>
    public abstract Task AbortAsync(SqlFenceDialect dialect);
}
