using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Contracts;

/// <summary>Verifies that a fenced endpoint never fails silently if its transaction ends early or its handler relies on a separate one.</summary>
public abstract class EarlyEndContract(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    private readonly RecordedLog _log = new(LogLevel.Warning);

    [Theory]
    [InlineData("driver")]
    [InlineData("COMMIT")]
    [InlineData("COMMIT; BEGIN")]
    public async Task Premature_commit_blocks_later_writes_and_duplicate_requests(string commitMethod)
    {
        var statuses = await PostTwiceAsync(async db =>
        {
            await BuyAsync(db);
            if (commitMethod == "driver")
                await db.Database.CurrentTransaction!.GetDbTransaction().CommitAsync();
            else
                await db.Database.ExecuteSqlRawAsync(commitMethod.Replace("BEGIN", Database.BeginTransactionSql));
            await BuyInBulkAsync(db);
            return Results.Ok();
        });

        statuses.ShouldBe([HttpStatusCode.InternalServerError, HttpStatusCode.Gone]);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Joined_context_cannot_commit_the_fenced_transaction()
    {
        var statuses = await PostTwiceAsync(async db =>
        {
            await using var second = new ShopDb(Database.Options<ShopDb>().UseFencing().Options);
            second.Database.SetDbConnection(db.Database.GetDbConnection());
            await second.Database.UseTransactionAsync(db.Database.CurrentTransaction!.GetDbTransaction());
            await BuyAsync(second);
            await second.Database.CommitTransactionAsync();
            return Results.Ok();
        });

        statuses.ShouldAllBe(status => status == HttpStatusCode.InternalServerError);
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Successful_response_that_is_not_stored_leaves_no_unknown_outcome_marker()
    {
        var statuses = await PostTwiceAsync(
            async db =>
            {
                await BuyAsync(db);
                return Results.Accepted();
            },
            new IdempotencyPolicy { KeepStatus = status => status == StatusCodes.Status200OK });

        statuses.ShouldAllBe(status => status == HttpStatusCode.Accepted);
        await StockShouldBeAsync(98);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task Error_response_that_discards_writes_is_logged_once(bool writes, int expectedWarnings)
    {
        await PostTwiceAsync(
            async db =>
            {
                if (writes)
                    await BuyAsync(db);
                else
                    await db.SaveChangesAsync();
                return Results.Unauthorized();
            },
            new IdempotencyPolicy { KeepStatus = _ => false });

        _log.Count("/buy returned an error response, so its fenced transaction discards").ShouldBe(expectedWarnings);
    }

    [Fact]
    public async Task Request_whose_tenant_has_other_tables_than_the_response_store_fails_before_its_handler()
    {
        var tenant = await Databases.NewAsync(Database.Provider);
        await using (var tables = tenant.NewShop())
            await tables.Database.EnsureCreatedAsync();
        var runs = 0;

        var statuses = await PostTwiceAsync(
            _ =>
            {
                runs++;
                return Task.FromResult(Results.Ok(runs));
            },
            tenant: tenant);

        statuses.ShouldAllBe(status => status == HttpStatusCode.InternalServerError);
        runs.ShouldBe(0);
    }

    [Fact]
    public async Task Partially_applied_save_is_not_committed()
    {
        await ShouldRejectAsync(() => RunAsync(async _ =>
        {
            Db.Database.AutoSavepointsEnabled = false;

            // The first product is new, and the second is a duplicate that makes the save fail.
            Db.AddRange(new Product { Id = -Id }, new Product { Id = Id });
            await Should.ThrowAsync<DbUpdateException>(() => Db.SaveChangesAsync());
        }), "might have written only some rows");

        (await Db.Products.AnyAsync(product => product.Id == -Id)).ShouldBeFalse();
    }

    [Fact]
    public async Task Retrying_strategy_still_allows_commands_inside_a_loop_over_a_query()
    {
        Scope = NewScope(database: Database with { Retries = true });

        await RunAsync(async _ =>
        {
            await foreach (var id in Db.Products.Where(product => product.Id == Id).Select(product => product.Id).AsAsyncEnumerable())
                await BuyAsync(Db);
        });

        await StockShouldBeAsync(99);
    }

    private async Task<List<HttpStatusCode>> PostTwiceAsync(Func<ShopDb, Task<IResult>> handler, IdempotencyPolicy? policy = null, TestDatabase? tenant = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<ILoggerFactory>(_log).AddDbContext<ShopDb>(Database.Configure);
        builder.Services.AddRedisLocks().AddInMemoryLocking().AddFence<ShopDb>(options => options.StoreAnswers = true);
        var app = DisposeAfterTest(builder.Build());
        app.Use((context, next) =>
        {
            if (tenant is not null)
                context.RequestServices.GetRequiredService<ShopDb>().Database.SetConnectionString(tenant.ConnectionString);
            return next(context);
        });
        app.MapPost("/buy", [Fenced<ShopDb>] (ShopDb db) => handler(db)).RequireIdempotency(policy ?? new IdempotencyPolicy());
        await app.StartAsync();

        using var http = new HttpClient { BaseAddress = new(app.Urls.Single()), DefaultRequestHeaders = { { "Idempotency-Key", Guid.NewGuid().ToString() } } };
        using var first = await http.PostAsync("/buy", content: null);
        using var duplicate = await http.PostAsync("/buy", content: null);
        return [first.StatusCode, duplicate.StatusCode];
    }
}

[Tier.System]
public sealed class PostgreSqlEarlyEndTests(Databases databases) : EarlyEndContract(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorEarlyEndTests(Databases databases) : EarlyEndContract(databases, Provider.MySqlConnector)
{
    // A deadlock inside a reader ends the transaction in the same way, because EF Core doesn't report a failed command for it.
    [Fact]
    public async Task Write_does_not_autocommit_after_a_rollback_that_bypassed_EF_Core()
    {
        await ShouldRejectAsync(() => RunAsync(async _ =>
        {
            await TestDatabase.ExecuteScalarAsync(Db, "ROLLBACK");
            await BuyAsync(Db);
        }), "completed prematurely");

        await StockShouldBeAsync(100);
    }
}

[Tier.Unit]
public sealed class SqliteEarlyEndTests(Databases databases) : EarlyEndContract(databases, Provider.Sqlite);
