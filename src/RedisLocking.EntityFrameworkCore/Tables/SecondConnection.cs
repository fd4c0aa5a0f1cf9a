using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>Opens another connection to the database of a PostgreSQL connection that is busy.</summary>
internal static class SecondConnection
{
    private static readonly TimeSpan MaxPoolWait = TimeSpan.FromSeconds(1);

    /// <summary>Opens a connection from the same pool, or one outside of the pool if blocked requests have exhausted it.</summary>
    /// <exception cref="InvalidCastException">The connection is a wrapper that can't be cloned.</exception>
    public static async Task<DbConnection> OpenAsync(DbConnection original, TimeProvider time)
    {
        // A clone has the credentials and callbacks of the original, which its connection string can lack.
        var pooled = (DbConnection)((ICloneable)original).Clone();

        // NpgsqlConnection.CloneWith is public, but this package doesn't reference the driver.
        var cloneWith = original.GetType().GetMethod("CloneWith", [typeof(string)]);
        if (cloneWith is null)
            return await OpenOrDisposeAsync(pooled, CancellationToken.None).ConfigureAwait(false);

        try
        {
            using var timeout = new CancellationTokenSource(MaxPoolWait, time);
            return await OpenOrDisposeAsync(pooled, timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            var unpooled = (DbConnection)cloneWith.Invoke(original, [$"{original.ConnectionString};Pooling=false"])!;
            return await OpenOrDisposeAsync(unpooled, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private static async Task<DbConnection> OpenOrDisposeAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            await connection.OpenAsync(cancellationToken).ConfigureAwait(false);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
