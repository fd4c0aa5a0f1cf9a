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
    public async Task ContinueAfterFailureAsync(ILockLease lease, string? savepoint = null)
    {
        if (savepoint is not null)
            (await Record.ExceptionAsync(() => connection.ExecuteAsync(savepoint, transaction: transaction))).ShouldNotBeNull();
        (await Record.ExceptionAsync(() => WriteAsync(lease))).ShouldNotBeNull();
        (await Record.ExceptionAsync(() => WriteAsync(connection, lease))).ShouldNotBeNull();
        await Record.ExceptionAsync(CommitAsync);
    }

    public async ValueTask DisposeAsync()
    {
        await transaction.DisposeAsync();
        await connection.DisposeAsync();
    }
}
