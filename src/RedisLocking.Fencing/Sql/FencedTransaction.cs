using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>An open transaction of the application, in which a fence checks leases or prevents the commit.</summary>
internal abstract class FencedTransaction(DbConnection connection, DbTransaction? transaction) : SqlSession(connection, transaction)
{
    /// <summary>Whether the transaction goes on, as far as its driver knows.</summary>
    public abstract bool IsOpen { get; }

    /// <summary>Runs a step. If it fails for any reason, the transaction can commit nothing.</summary>
    /// <returns>Removes the idle limit from the connection.</returns>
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
            // Before the doom, which may close the connection.
            await limit.DisposeAsync().ConfigureAwait(false);
            await DoomAsync(table.Dialect).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Runs a guard statement for one claim after the other. Returns the first that is refused.</summary>
    public async Task<FenceClaim?> GuardEachAsync(string guard, SqlTable table, FenceClaim[] claims, CancellationToken cancellationToken)
    {
        foreach (var claim in claims)
        {
            if (await FindAsync(table.Fill(guard), claim.Values(table), cancellationToken).ConfigureAwait(false) is null)
                return claim;
        }

        return null;
    }

    /// <summary>Makes sure that the transaction cannot be committed, even if its owner ignores the exception.</summary>
    public abstract Task DoomAsync(SqlFenceDialect dialect);
}
