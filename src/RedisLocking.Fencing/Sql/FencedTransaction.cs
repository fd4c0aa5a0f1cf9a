using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>Represents an open transaction of the application, in which a fence checks leases and can prevent the commit.</summary>
internal abstract class FencedTransaction(DbConnection connection, DbTransaction? transaction) : SqlSession(connection, transaction)
{
    /// <summary>Gets whether the transaction is still open, as far as its driver knows.</summary>
    public abstract bool IsOpen { get; }

    /// <summary>Runs a step. If the step fails for any reason, the transaction is doomed, so that it can't commit anything.</summary>
    /// <returns>An object that removes the idle limit from the connection when it's disposed.</returns>
    public async Task<IAsyncDisposable> RunOrDoomAsync(SqlTable table, TimeSpan? idleLimit, Func<Task> step, CancellationToken cancellationToken)
    {
        var limit = new IdleLimit(Connection, Transaction);
        try
        {
            if (idleLimit is { } time)
                await limit.SetAsync(this, table, time, cancellationToken).ConfigureAwait(false);
            await step().ConfigureAwait(false);
            return limit;
        }
        catch
        {
            // Remove the limit first, because dooming the transaction might close the connection.
            await limit.DisposeAsync().ConfigureAwait(false);
            await DoomAsync(table.Dialect).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Runs a guard statement for each lock in turn. Returns the first one that is rejected, or null.</summary>
    public async Task<FenceClaim?> GuardEachAsync(string guard, SqlTable table, FenceClaim[] claims, CancellationToken cancellationToken)
    {
        foreach (var claim in claims)
        {
            if (await FindAsync(table.Fill(guard), claim.Values(table), cancellationToken).ConfigureAwait(false) is null)
                return claim;
        }

        return null;
    }

    /// <summary>Ensures that the transaction can't be committed, even if its owner ignores the exception.</summary>
    public abstract Task DoomAsync(SqlFenceDialect dialect);
}
