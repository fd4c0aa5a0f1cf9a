using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>Tests that the database prevents a second commit of a request. A second application has none of the first one's locks or records.</summary>
public abstract class CommitMarkTests(Databases databases, Provider provider) : RetryTest(databases, provider)
{
    private const int ResponseTruncated = 14;

    private readonly Guid _key = Guid.NewGuid();

    public static TheoryData<string> Writes => ["save", "bulk update", "raw SQL", "transaction"];

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task Concurrent_duplicate_commits_nothing_even_if_it_ignores_the_rejection(string write)
    {
        var first = await StartAsync();
        var second = await StartAsync();

        var status = await first.SendAsync("unlocked", Id, _key, async (_, db) =>
        {
            (await SeparateAsyncFlow.RunAsync(() => second.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync))).ShouldBe(Ok);
            (await Record.ExceptionAsync(() => WriteAsync(db, write))).ShouldNotBeNull();
            return Ok;
        });

        status.ShouldBe(Gone);
        await StockShouldBeAsync(99);
        first.Log.CountEvent(ResponseTruncated).ShouldBe(0);
    }

    [Fact]
    public async Task Rejected_changes_of_a_duplicate_are_not_left_for_a_save_after_the_request()
    {
        await (await StartAsync()).SendAsync("unlocked", Id, _key, BuyAndSucceedAsync);
        var savedAfterward = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        Exception? secondFailure = null;

        var status = await (await StartAsync()).SendAsync("unlocked", Id, _key, async (context, db) =>
        {
            context.Response.OnStarting(async () => savedAfterward.SetResult(await db.SaveChangesAsync()));
            _ = await Record.ExceptionAsync(() => BuyAsync(db));
            secondFailure = await Record.ExceptionAsync(() => BuyAsync(db));
            return Ok;
        });

        status.ShouldBe(Gone);
        secondFailure.ShouldBeOfType<LockLostException>();
        (await savedAfterward.Task.WithTestTimeout()).ShouldBe(0);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Fenced_message_commits_the_mark_with_its_transaction()
    {
        var app = await StartAsync();
        (await RunAndThrowAsync(app, "fenced-command", BuyAsync)).ShouldBe((Ok, 0, 1));

        (await SendAndRetryAsync(app, "fenced-command", BuyAndSucceedAsync, next: await StartAsync())).ShouldBe((Gone, 1, 0));
    }

    [Fact]
    public async Task Rejection_that_the_first_request_has_caused_becomes_410_after_a_loss_of_the_store()
    {
        await (await StartAsync()).SendAsync("unlocked", Id, _key, BuyAndSucceedAsync);
        var restarted = await StartAsync();

        (await restarted.SendAsync("unlocked", Id, _key, (_, db) => ReadAndReturnAsync(db, 422))).ShouldBe(Gone);
        (await restarted.SendAsync("unlocked", Id, Guid.NewGuid(), (_, db) => ReadAndReturnAsync(db, 422))).ShouldBe(422);
    }

    [Fact]
    public async Task Retry_after_a_commit_that_only_the_database_knows_receives_410_without_running()
    {
        var app = await StartAsync();
        int? retryStatus = null;

        await app.SendAsync("unlocked", Id, _key, async (context, db) =>
        {
            await BuyAsync(db);
            await app.CancelAsync(context);
            retryStatus = await SeparateAsyncFlow.RunAsync(() => app.SendAsync("unlocked", Id, _key, (_, _) => Task.FromResult(Ok)));
            return Ok;
        });

        retryStatus.ShouldBe(Gone);
    }

    [Fact]
    public async Task Failure_after_an_unconfirmed_commit_is_also_recorded_for_an_instance_that_reads_no_marks()
    {
        var app = await StartAsync();
        await app.SendAsync("unlocked", Id, _key, BuyThroughDriverAndFailAsync);
        await using (var db = Database.NewShop())
            await db.Database.ExecuteSqlAsync($"DELETE FROM idempotent_answers");

        (await app.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(Gone);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Requested_retry_does_not_extend_to_the_commit_of_that_retry()
    {
        var app = await StartAsync();
        for (var attempt = 0; attempt < 2; attempt++)
            (await app.SendAsync("unlocked", Id, _key, (_, db) => BuyAndReturnAsync(db, Unavailable))).ShouldBe(Unavailable);
        await app.SendAsync("unlocked", Id, _key, BuyThroughDriverAndFailAsync);

        (await app.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(Gone);
        await StockShouldBeAsync(97);
    }

    [Fact]
    public async Task Retry_that_returns_503_does_not_allow_repeating_a_commit_from_before_a_loss_of_the_store()
    {
        await (await StartAsync()).SendAsync("unlocked", Id, _key, BuyAndSucceedAsync);
        var restarted = await StartAsync();

        await restarted.SendAsync("unlocked", Id, _key, async (_, db) =>
        {
            await Should.ThrowAsync<Exception>(() => db.Database.ExecuteSqlAsync($"INSERT INTO products (id, stock) VALUES ({Id}, 1)"));
            return Unavailable;
        });

        (await restarted.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(Gone);
        await StockShouldBeAsync(99);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Statement_that_changes_no_row_does_not_hide_the_outcome_of_a_later_transaction(bool commits)
    {
        var result = await RunAndThrowAsync(await StartAsync(), "unlocked", async db =>
        {
            await db.Products.Where(product => product.Id == -Id).ExecuteDeleteAsync();
            await using var transaction = await db.Database.BeginTransactionAsync();
            await BuyInBulkAsync(db);
            await db.Products.Where(product => product.Id == -Id).ExecuteDeleteAsync();
            if (commits)
                await transaction.GetDbTransaction().CommitAsync();
        });

        result.ShouldBe(commits ? (Gone, 1, 0) : (Ok, 0, 1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Write_after_a_rollback_on_an_open_connection_is_not_repeated_after_a_loss_of_the_store(bool isDriverTransaction)
    {
        var status = await (await StartAsync()).SendAsync("unlocked", Id, _key, async (context, db) =>
        {
            await db.Database.OpenConnectionAsync();
            await using (var begun = isDriverTransaction ? await db.Database.GetDbConnection().BeginTransactionAsync() : null)
            await using (begun is null ? await db.Database.BeginTransactionAsync() : await db.Database.UseTransactionAsync(begun))
                await BuyInBulkAsync(db);

            return await BuyAndSucceedAsync(context, db);
        });

        status.ShouldBe(Ok);
        (await (await StartAsync()).SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(Gone);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Rejection_is_stored_for_the_requested_retry_of_a_request_that_has_committed()
    {
        var app = await StartAsync();
        await app.SendAsync("unlocked", Id, _key, (_, db) => BuyAndReturnAsync(db, Unavailable));

        (await app.SendAsync("unlocked", Id, _key, (_, db) => ReadAndReturnAsync(db, 422))).ShouldBe(422);
        (await app.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(422);
    }

    [Fact]
    public async Task Resumable_handler_runs_again_after_a_commit_and_replays_its_success()
    {
        var app = await StartAsync();
        await app.SendAsync("resumable", Id, _key, (_, db) => BuyAndReturnAsync(db, 500));

        (await app.SendAsync("resumable", Id, _key, BuyAndSucceedAsync)).ShouldBe(Ok);
        (await app.SendAsync("resumable", Id, _key, BuyAndSucceedAsync)).ShouldBe(Ok);
        await StockShouldBeAsync(98);

        (await (await StartAsync()).SendAsync("resumable", Id, _key, BuyAndSucceedAsync)).ShouldBe(Ok);
        await StockShouldBeAsync(97);
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task Write_without_the_table_stores_nothing_and_its_error_specifies_the_script(string write)
    {
        var database = await Databases.NewAsync(Database.Provider);
        await using var other = database.NewShop();
        await other.Database.EnsureCreatedAsync();
        await other.Add(new Product { Id = Id, Stock = 100 }).Context.SaveChangesAsync();
        await other.Database.ExecuteSqlAsync($"DROP TABLE idempotent_answers");
        var app = DisposeAfterTest(await RetryApp.StartAsync(database.Configure));
        Exception? failure = null;

        await app.SendAsync("locked", Id, _key, async (_, db) =>
        {
            failure = await Record.ExceptionAsync(() => WriteAsync(db, write));
            return 500;
        });

        failure.ShouldBeOfType<InvalidOperationException>().Message.ShouldContain("idempotent_answers.sql");
        (await other.Products.Select(product => product.Stock).SingleAsync()).ShouldBe(100);
        (await app.SendAsync("locked", Id, key: null, BuyAndSucceedAsync)).ShouldBe(Ok);
    }

    private async Task<int> BuyAndReturnAsync(ShopDb db, int status)
    {
        await BuyAsync(db);
        return status;
    }

    private async Task<int> BuyThroughDriverAndFailAsync(HttpContext context, ShopDb db)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        await BuyAsync(db);
        await transaction.GetDbTransaction().CommitAsync();
        return 500;
    }

    private async Task WriteAsync(ShopDb db, string write)
    {
        await using var transaction = write == "transaction" ? await db.Database.BeginTransactionAsync() : null;
        var writing = write switch
        {
            "save" => BuyAsync(db),
            "raw SQL" => BuyInSqlAsync(db),
            _ => BuyInBulkAsync(db),
        };

        // The application ignores a failed write in its transaction, and attempts to commit.
        var failure = await Record.ExceptionAsync(() => writing);
        if (transaction is not null)
            _ = await Record.ExceptionAsync(() => transaction.CommitAsync());
        if (failure is not null)
            throw failure;
    }
}

[Tier.Unit]
public sealed class SqliteCommitMarkTests(Databases databases) : CommitMarkTests(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlCommitMarkTests(Databases databases) : CommitMarkTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorCommitMarkTests(Databases databases) : CommitMarkTests(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataCommitMarkTests(Databases databases) : CommitMarkTests(databases, Provider.MySqlData);
