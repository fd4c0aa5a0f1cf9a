using Microsoft.Extensions.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Contracts;

/// <summary>Tests the storage of responses in the context's database.</summary>
public abstract class DbContextResponseStoreContract(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    private IAnswerStore ResponseStore => Scope.GetRequiredService<IAnswerStore>();

    private AnswerToKeep Response => new(Lease.Name, Lease.FencingToken, new byte[] { 1 }, new byte[] { 2 }, TimeSpan.FromHours(1));

    [Fact]
    public async Task Response_is_committed_together_with_the_data()
    {
        await BeginAsync(Lease);

        await RunAsync(async transaction =>
        {
            await BuyAsync(Db);
            await transaction.KeepAsync(Response);
            (await ResponseStore.FindAsync(Lease.Name))!.Answer.ShouldBeNull();
        });

        (await ResponseStore.FindAsync(Lease.Name))!.Answer!.Value.ToArray().ShouldBe([2]);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Nothing_is_committed_if_a_newer_request_with_the_same_key_has_started()
    {
        await BeginAsync(Lease.Next);

        await Should.ThrowAsync<LockLostException>(() => RunAsync(async transaction =>
        {
            await BuyAsync(Db);
            await Should.ThrowAsync<LockLostException>(() => transaction.KeepAsync(Response));
        }));

        await StockShouldBeAsync(100);
    }

    [Fact]
    public Task Storing_a_response_fails_in_a_database_that_the_store_does_not_read() =>
        ShouldRejectAsync(() => RunAsync(transaction => transaction.KeepAsync(Response)), "uses a different database");

    [Fact]
    public async Task Storing_a_response_fails_in_a_transaction_that_the_application_commits_later()
    {
        await BeginAsync(Lease);
        await using var outer = await Db.Database.BeginTransactionAsync();

        await ShouldRejectAsync(() => RunAsync(transaction => transaction.KeepAsync(Response)), "must commit before it responds");
    }

    [Fact]
    public async Task RemoveOldRows_removes_old_fence_rows_and_expired_responses()
    {
        await BeginAsync(Lease);
        await RunAsync(transaction => transaction.KeepAsync(Response));

        // Make the fence row and the response old, and then add a recent fence row that must remain.
        await Db.Database.ExecuteSqlRawAsync("UPDATE lock_fence SET guarded_at = '2001-01-01'");
        await Db.Database.ExecuteSqlRawAsync("UPDATE idempotent_answers SET ends_at = '2001-01-01'");
        await RunAsync(_ => Task.CompletedTask, FakeLease.New());
        var cleanup = Scope.GetServices<IHostedService>().OfType<BackgroundService>().ShouldHaveSingleItem();

        await cleanup.StartAsync(CancellationToken.None);

        await Eventually.BecomesTrueAsync(async () => await CountAsync("idempotent_answers") == 0, "the responses are removed");
        await cleanup.StopAsync(CancellationToken.None);
        (await CountAsync("lock_fence")).ShouldBe(1);
    }

    private async Task<int> CountAsync(string table)
    {
        var count = await TestDatabase.ExecuteScalarAsync(Db, $"SELECT count(*) FROM {table}");
        return Convert.ToInt32(count);
    }

    private Task<AnswerRecord> BeginAsync(FakeLease lease) =>
        ResponseStore.BeginAsync(lease.Name, lease.FencingToken, Response.Request, Response.KeepFor).AsTask();
}

[Tier.System]
public sealed class PostgreSqlResponseStoreTests(Databases databases) : DbContextResponseStoreContract(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorResponseStoreTests(Databases databases) : DbContextResponseStoreContract(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataResponseStoreTests(Databases databases) : DbContextResponseStoreContract(databases, Provider.MySqlData);

[Tier.Unit]
public sealed class SqliteResponseStoreTests(Databases databases) : DbContextResponseStoreContract(databases, Provider.Sqlite);
