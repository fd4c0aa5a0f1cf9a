using System.Data.Common;
using Dapper;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Represents one open transaction, as a request handler would use it.</summary>
internal sealed class Writer(DbConnection connection, DbTransaction transaction) : IAsyncDisposable
{
    public DbConnection Connection => connection;

    public DbTransaction Transaction => transaction;

    public static Task WriteAsync(DbConnection connection, ILockLease lease, DbTransaction? transaction = null) =>
        connection.ExecuteAsync("INSERT INTO writes (resource, token) VALUES (@Resource, @Token)",
            new { Resource = lease.Name.Value, Token = lease.FencingToken.Value }, transaction);

    public Task WriteAsync(ILockLease lease) => WriteAsync(connection, lease, transaction);

    public Task<long> CountAsync() => connection.ExecuteScalarAsync<long>("SELECT count(*) FROM writes", transaction: transaction);

    public Task CommitAsync() => transaction.CommitAsync();

    public Task RollbackAsync() => transaction.RollbackAsync();

    /// <summary>Continues as if the transaction hadn't failed, and asserts that every write fails. The commit can either fail or commit nothing.</summary>
    /// <param name="lease">The lease whose token is written.</param>
    /// <param name="savepoint">A savepoint statement to try first, which must also fail.</param>
    public async Task ContinueAfterFailureAsync(ILockLease lease, string? savepoint = null)
    {
        if (savepoint is not null)
            await ShouldFailAsync(() => connection.ExecuteAsync(savepoint, transaction: transaction));
        await ShouldFailAsync(() => WriteAsync(lease));
        await ShouldFailAsync(() => WriteAsync(connection, lease));
        _ = await Record.ExceptionAsync(CommitAsync);

        static async Task ShouldFailAsync(Func<Task> action)
        {
            var failure = await Record.ExceptionAsync(action);
            failure.ShouldNotBeNull();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await transaction.DisposeAsync();
        await connection.DisposeAsync();
    }
}
