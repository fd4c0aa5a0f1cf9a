using System.Data.Common;
using Dapper;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>Contains the snippets for docs/fencing/fencing-tokens.md.</summary>
internal static class Fencing
{
    public static async Task CreateAsync(DbDataSource database, CancellationToken ct)
    {
        #region fencing-table
        var fence = new SqlFence("lock_fence", SqlFenceDialect.MySql);   // The defaults are lock_fence and PostgreSQL.
        await using var connection = await database.OpenConnectionAsync(ct);
        await fence.EnsureTableAsync(connection, ct);   // Every instance can call this at startup.
        #endregion
    }

    public static async Task LimitAsync(SqlFence fence, DbConnection connection, ILockLease lease, string id, CancellationToken ct)
    {
        #region fencing-idle-limit
        await using var transaction = await connection.BeginTransactionAsync(ct);
        await using var limit = await fence.GuardAsync(transaction, lease, idleLimit: TimeSpan.FromSeconds(30), ct);
        await connection.ExecuteAsync("UPDATE orders SET paid = true WHERE id = @id", new { id }, transaction);
        await transaction.CommitAsync(ct);
        #endregion
    }

    public static async Task<bool> RedisAsync(IDatabase database, ILockLease lease, int left)
    {
        #region fencing-redis
        var transaction = database.CreateTransaction();
        await lease.GuardAsync(transaction);   // Throws LockLostException if the lease is already lost.
        _ = transaction.StringSetAsync("stock:{order:42}", left);
        bool done = await transaction.ExecuteAsync();   // If false, nothing was written.
        #endregion
        return done;
    }

    public static void AddClient(IServiceCollection services)
    {
        #region fencing-http
        services.AddHttpClient<PaymentsClient>().AddHttpMessageHandler(() => new FencingTokenHandler());
        #endregion
    }

    public static void Receive(WebApplication app)
    {
        #region fencing-http-receive
        app.UseFencingTokens();
        app.MapPost("/ledger/close", CloseAsync).RequireFencingToken();
        #endregion
    }

    private static Task<string> CloseAsync() => Task.FromResult("closed");

    private sealed class PaymentsClient(HttpClient http)
    {
        public HttpClient Http => http;
    }
}
