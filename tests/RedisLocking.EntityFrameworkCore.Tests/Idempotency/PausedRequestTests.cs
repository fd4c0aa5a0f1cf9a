using Microsoft.AspNetCore.Http;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>Tests a retry that arrives while the first request has lost its key's lock, but can still write.</summary>
public abstract class PausedRequestTests(Databases databases, Provider provider) : RetryTest(databases, provider)
{
    private readonly Guid _key = Guid.NewGuid();

    [Fact]
    public async Task Retry_that_waits_for_the_open_transaction_of_a_paused_request_receives_503()
    {
        var app = await StartAsync();
        int? retryStatus = null;

        await app.SendAsync("unlocked", Id, _key, async (context, db) =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await BuyAsync(db);
            await app.CancelAsync(context);
            retryStatus = await SeparateAsyncFlow.RunAsync(() => app.SendAsync("unlocked", Id, _key, InsertWithShortTimeoutAsync));
            return Ok;
        });

        retryStatus.ShouldBe(Unavailable);
        (await app.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(Ok);
        await StockShouldBeAsync(99);

        async Task<int> InsertWithShortTimeoutAsync(HttpContext context, ShopDb db)
        {
            await ShortenTimeoutAsync(db);
            db.Add(new Product { Id = -Id });
            await db.SaveChangesAsync();
            return Ok;
        }
    }

    [Theory]
    [InlineData(422, 100)]
    [InlineData(409, 99)]
    public async Task Paused_request_cannot_commit_after_a_rejection_of_its_retry_is_stored(int rejection, int expectedStock)
    {
        var app = await StartAsync();
        int? retryStatus = null;

        await app.SendAsync("unlocked", Id, _key, async (context, db) =>
        {
            await app.CancelAsync(context);
            retryStatus = await SeparateAsyncFlow.RunAsync(() => app.SendAsync("unlocked", Id, _key, (_, retryDb) => ReadAndReturnAsync(retryDb, rejection)));
            return await BuyAndSucceedAsync(context, db);
        });

        retryStatus.ShouldBe(rejection);
        (await app.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(expectedStock == 100 ? rejection : Gone);
        await StockShouldBeAsync(expectedStock);
    }

    [Fact]
    public async Task Rejection_of_a_retry_becomes_410_if_the_paused_request_commits_its_open_transaction()
    {
        var app = await StartAsync();
        var hasRead = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<int?>? retry = null;

        await app.SendAsync("unlocked", Id, _key, async (context, db) =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await BuyAsync(db);
            await app.CancelAsync(context);
            retry = SeparateAsyncFlow.RunAsync(() => app.SendAsync("unlocked", Id, _key, RejectAsync));
            await hasRead.Task.WithTestTimeout();
            await transaction.CommitAsync();
            return Ok;
        });

        (await retry.ShouldNotBeNull()).ShouldBe(Gone);
        await StockShouldBeAsync(99);

        async Task<int> RejectAsync(HttpContext context, ShopDb db)
        {
            var status = await ReadAndReturnAsync(db, 422);
            hasRead.SetResult();
            return status;
        }
    }

    private async Task ShortenTimeoutAsync(ShopDb db)
    {
        // MySql.Data hangs when an asynchronous command times out, so the server must end the wait.
        if (Database.Provider == Provider.MySqlData)
        {
            await db.Database.OpenConnectionAsync();
            await TestDatabase.ExecuteScalarAsync(db, "SET innodb_lock_wait_timeout = 1");
            return;
        }

        db.Database.SetCommandTimeout(1);
        (db.Database.GetDbConnection() as Microsoft.Data.Sqlite.SqliteConnection)?.DefaultTimeout = 1;
    }
}

[Tier.Unit]
public sealed class SqlitePausedRequestTests(Databases databases) : PausedRequestTests(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlPausedRequestTests(Databases databases) : PausedRequestTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorPausedRequestTests(Databases databases) : PausedRequestTests(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataPausedRequestTests(Databases databases) : PausedRequestTests(databases, Provider.MySqlData);
