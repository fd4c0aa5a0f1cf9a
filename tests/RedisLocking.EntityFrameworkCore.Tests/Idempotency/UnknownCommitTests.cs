using System.Data;
using Microsoft.AspNetCore.Http;
using Npgsql;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>Tests the retry of a request whose connection to PostgreSQL fails, or whose write is rejected late.</summary>
[Tier.System]
public sealed class UnknownCommitTests(Databases databases) : RetryTest(databases, Provider.PostgreSql)
{
    [Theory]
    [InlineData("save")]
    [InlineData("raw SQL")]
    [InlineData("commit")]
    public async Task Commit_whose_reply_is_lost_keeps_the_key(string kind)
    {
        var (app, proxy) = await StartBehindProxyAsync();

        var result = await RunAndThrowAsync(app, "unlocked", async db =>
        {
            await db.Database.OpenConnectionAsync();
            var product = await db.Products.SingleAsync(row => row.Id == Id);
            product.Stock--;
            await using var transaction = kind == "commit" ? await db.Database.BeginTransactionAsync() : null;
            if (transaction is not null)
                await db.SaveChangesAsync();

            proxy.HoldReplies();
            var write = kind == "raw SQL" ? BuyInSqlAsync(db) : transaction?.CommitAsync() ?? db.SaveChangesAsync();
            await Eventually.BecomesTrueAsync(async () => await ReadStockAsync() == 99, "the database has committed");
            proxy.DropConnections();
            proxy.PassReplies();
            await write;
        });

        result.ShouldBe((Gone, 1, 0));
    }

    [Fact]
    public async Task Rejection_of_a_retry_becomes_503_while_the_paused_request_can_still_commit()
    {
        var database = Database with { ConnectionString = $"{Database.ConnectionString};Options=-c lock_timeout=100" };
        var app = DisposeAfterTest(await RetryApp.StartAsync(database.Configure));
        var key = Guid.NewGuid();
        int? retryStatus = null;

        await app.SendAsync("unlocked", Id, key, async (context, db) =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await BuyAsync(db);
            await app.CancelAsync(context);
            retryStatus = await SeparateAsyncFlow.RunAsync(() => app.SendAsync("unlocked", Id, key, (_, retryDb) => ReadAndReturnAsync(retryDb, 422)));
            await transaction.CommitAsync();
            return Ok;
        });

        retryStatus.ShouldBe(503);
        (await app.SendAsync("unlocked", Id, key, BuyAndSucceedAsync)).ShouldBe(Gone);
    }

    [Fact]
    public async Task Connection_that_fails_before_the_commit_lets_the_retry_run()
    {
        var (app, proxy) = await StartBehindProxyAsync();

        var result = await RunAndThrowAsync(app, "locked", async db =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await BuyAsync(db);
            proxy.DropConnections();
            await transaction.CommitAsync();
        });

        result.ShouldBe((Ok, 0, 1));
    }

    [Theory]
    [InlineData("unlocked")]
    [InlineData("locked")]
    public async Task Commit_after_an_administrator_has_closed_the_session_lets_the_retry_run(string route)
    {
        var result = await RunAndThrowAsync(await StartAsync(), route, async db =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            await BuyAsync(db);
            await Database.BreakConnectionAsync(db);
            await transaction.CommitAsync();
        });

        result.ShouldBe((Ok, 0, 1));
    }

    [Theory]
    [InlineData("unlocked", false)]
    [InlineData("unlocked", true)]
    [InlineData("locked", false)]
    [InlineData("locked", true)]
    public async Task Write_that_a_deferred_constraint_rejects_lets_the_retry_run(string route, bool hasTransaction)
    {
        await ExecuteAsync($"""
            CREATE OR REPLACE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION ''Negative stock''; END';
            CREATE CONSTRAINT TRIGGER stock_{Id} AFTER UPDATE ON products INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.stock < 0) EXECUTE FUNCTION reject()
            """);

        var result = await RunAndThrowAsync(await StartAsync(), route, async db =>
        {
            await using var transaction = hasTransaction ? await db.Database.BeginTransactionAsync() : null;
            db.Update(new Product { Id = Id, Stock = -1 });
            await db.SaveChangesAsync();
            await (transaction?.CommitAsync() ?? Task.CompletedTask);
        });

        result.ShouldBe((Ok, 0, 1));
    }

    [Fact]
    public async Task Write_that_the_fence_rejects_lets_the_retry_run()
    {
        var app = await StartAsync();

        var result = await RunAndThrowAsync(app, "locked", async db =>
        {
            var product = await db.Products.SingleAsync(row => row.Id == Id);
            await ExecuteAsync($"UPDATE lock_fence SET token = token + 1, lease_id = 'newer' WHERE resource = 'product:{Id}'");
            product.Stock--;
            await Should.ThrowAsync<LockLostException>(() => db.SaveChangesAsync());
            await ExecuteAsync($"DELETE FROM lock_fence WHERE resource = 'product:{Id}'");
        });

        result.ShouldBe((Ok, 0, 1));
    }

    [Fact]
    public async Task Function_and_procedure_that_ExecuteSql_calls_keep_the_key()
    {
        await ExecuteAsync("""
            CREATE FUNCTION buy(int) RETURNS void LANGUAGE sql AS 'UPDATE products SET stock = stock - 1 WHERE id = $1';
            CREATE PROCEDURE purchase(int) LANGUAGE sql AS 'SELECT buy($1)'
            """);
        var app = await StartAsync();

        (await RunAndThrowAsync(app, "unlocked", db => db.Database.ExecuteSqlAsync($"SELECT buy({Id})"))).ShouldBe((Gone, 1, 0));
        (await RunAndThrowAsync(app, "unlocked", db => db.Database.ExecuteSqlAsync($"CALL purchase({Id})"))).ShouldBe((Gone, 1, 0));
    }

    [Theory]
    [InlineData("SELECT 1")]
    [InlineData("SELECT set_config('app.tenant', 'north', false)")]
    [InlineData("SELECT pg_advisory_xact_lock (42)")]
    public async Task Query_that_ExecuteSql_sends_without_a_function_that_can_write_does_not_keep_the_key(string sql)
    {
        var app = await StartAsync();

        (await RunAndThrowAsync(app, "unlocked", db => db.Database.ExecuteSqlRawAsync(sql))).ShouldBe((Ok, 0, 1));
    }

    [Fact]
    public async Task Raw_query_that_changes_no_row_is_assumed_to_have_written()
    {
        var result = await RunAndThrowAsync(await StartAsync(), "unlocked", db =>
            db.Database.SqlQuery<int>($"UPDATE products SET stock = 0 WHERE id = {-Id} RETURNING stock").ToListAsync());

        result.ShouldBe((Gone, 0, 0));
    }

    [Theory]
    [InlineData("query")]
    [InlineData("output parameter")]
    [InlineData("code block that commits")]
    public async Task Raw_write_succeeds_and_its_duplicate_receives_410_after_a_loss_of_the_store(string form)
    {
        var update = $"UPDATE products SET stock = stock - 1 WHERE id = {Id}";
        var returning = $"{update} RETURNING stock";
        var block = $"DO $$ BEGIN {update}; COMMIT; END $$";
        var key = Guid.NewGuid();

        (await (await StartAsync()).SendAsync("unlocked", Id, key, WriteAsync)).ShouldBe(Ok);
        (await (await StartAsync()).SendAsync("unlocked", Id, key, WriteAsync)).ShouldBe(Gone);

        await StockShouldBeAsync(99);

        async Task<int> WriteAsync(HttpContext context, ShopDb db)
        {
            var output = new NpgsqlParameter("stock", DbType.Int32) { Direction = ParameterDirection.Output };
            if (form == "query")
                (await db.Database.SqlQueryRaw<int>(returning).ToListAsync()).ShouldBe([99]);
            else if (form == "output parameter")
                await db.Database.ExecuteSqlRawAsync(returning, output);
            else
                await db.Database.ExecuteSqlRawAsync(block);
            return Ok;
        }
    }

    [Fact]
    public async Task Save_that_times_out_while_it_waits_for_a_row_lets_the_retry_run()
    {
        var result = await RunAndThrowAsync(await StartAsync(), "unlocked", async db =>
        {
            await using var other = Database.NewShop();
            await using var transaction = await other.Database.BeginTransactionAsync();
            await other.Database.ExecuteSqlAsync($"SELECT FROM products WHERE id = {Id} FOR UPDATE");
            db.Database.SetCommandTimeout(1);
            await BuyAsync(db);
        });

        result.ShouldBe((Ok, 0, 1));
    }

    [Theory]
    [InlineData("unlocked", "save")]
    [InlineData("unlocked", "bulk update")]
    [InlineData("unlocked", "transaction")]
    [InlineData("locked", "save")]
    [InlineData("locked", "bulk update")]
    [InlineData("locked", "raw SQL")]
    [InlineData("locked", "transaction")]
    public async Task Mark_adds_no_round_trip_to_a_successful_request(string route, string write)
    {
        // With the system clock, a slow statement would start the query for a paused holder, which also passes through the proxy.
        var (app, proxy) = await StartBehindProxyAsync(new ManualTime(DateTimeOffset.UtcNow));
        await CountRoundTripsAsync(key: null);

        var withoutKey = await CountRoundTripsAsync(key: null);
        var withKey = await CountRoundTripsAsync(Guid.NewGuid());

        withKey.ShouldBe(withoutKey);

        async Task<long> CountRoundTripsAsync(Guid? key)
        {
            var before = proxy.RoundTrips;
            (await app.SendAsync(route, Id, key, WriteAsync)).ShouldBe(Ok);
            return proxy.RoundTrips - before;
        }

        async Task<int> WriteAsync(HttpContext context, ShopDb db)
        {
            await using var transaction = write == "transaction" ? await db.Database.BeginTransactionAsync() : null;
            await db.Products.Where(product => product.Id == -Id).ExecuteDeleteAsync();
            await (write switch { "bulk update" => BuyInBulkAsync(db), "raw SQL" => BuyInSqlAsync(db), _ => BuyAsync(db) });
            await (transaction?.CommitAsync() ?? Task.CompletedTask);
            return Ok;
        }
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var db = Database.NewShop();
        await TestDatabase.ExecuteScalarAsync(db, sql);
    }

    private async Task<(RetryApp App, TcpProxy Proxy)> StartBehindProxyAsync(TimeProvider? time = null)
    {
        var connection = new NpgsqlConnectionStringBuilder(Database.ConnectionString) { Pooling = false };
        var proxy = DisposeAfterTest(TcpProxy.Start(connection.Port));
        connection.Port = proxy.Port;
        var database = Database with { ConnectionString = connection.ConnectionString };
        return (DisposeAfterTest(await RetryApp.StartAsync(database.Configure, time: time)), proxy);
    }
}
