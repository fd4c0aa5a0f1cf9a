using System.Data.Common;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>Tests the retry after each kind of failure, with and without a previous commit, on each kind of endpoint.</summary>
[Tier.Unit]
public sealed class FailureAfterCommitTests(Databases databases) : RetryTest(databases, Provider.Sqlite)
{
    private const int RetryRejectedAfterCommit = 46;

    private enum Failure
    {
        Throws,
        ThrowsLockConflict,
        IsCanceled,
        IsCanceledAndReturns503,
        Aborts,
        Returns500,
        Returns504,
        Returns503,
        Returns409,
        DiscardsAndThrows,
    }

    [Theory]
    [InlineData("unlocked", false, false)]
    [InlineData("locked", false, false)]
    public Task Retry_commits_again_only_if_the_first_request_has_requested_it(string route, bool storesResponses, bool hasInnerMiddleware) =>
        VerifyRetryAfterEachFailureAsync(route, storesResponses, hasInnerMiddleware);

    [Theory]
    [Tier.System, CpuIntensive]
    [InlineData("controller", false, false)]
    [InlineData("filtered", false, false)]
    [InlineData("command", false, false)]
    [InlineData("locked", true, false)]
    [InlineData("locked", false, true)]
    [InlineData("controller", false, true)]
    [InlineData("command", true, true)]
    public Task Retry_commits_again_only_on_request_in_other_setups(string route, bool storesResponses, bool hasInnerMiddleware) =>
        VerifyRetryAfterEachFailureAsync(route, storesResponses, hasInnerMiddleware);

    [Theory]
    [InlineData("unlocked", false, Gone)]
    [InlineData("resumable", false, Ok)]
    [InlineData("resumable", true, Ok)]
    public async Task Failure_after_a_save_keeps_the_key_without_the_fence_unless_the_handler_is_resumable(string route, bool hasFence, int expected)
    {
        var app = DisposeAfterTest(await RetryApp.StartAsync(Database.Configure, hasFence: hasFence));
        foreach (var failure in Enum.GetValues<Failure>())
        {
            var result = await SendAndRetryAsync(app, route, (context, db) => BuyAndFailAsync(app, context, db, failure));

            result.ShouldBe(RequestsRetry(failure) || expected == Ok ? (Ok, 1, 1) : (Gone, 1, 0), $"{failure}");
        }
    }

    [Fact]
    public async Task Fenced_endpoint_is_rolled_back_and_runs_again_after_each_failure()
    {
        var app = await StartAsync(storesResponses: true);
        foreach (var failure in Enum.GetValues<Failure>())
        {
            var result = await SendAndRetryAsync(app, "fenced", (context, db) => BuyAndFailAsync(app, context, db, failure));

            result.ShouldBe((Ok, 0, 1), $"{failure}");
        }

        app.Log.CountEvent(RetryRejectedAfterCommit).ShouldBe(0);
    }

    [Fact]
    public async Task Email_that_fails_in_IAfterCommit_leaves_a_success_to_replay()
    {
        var app = await StartAsync(storesResponses: true);

        var result = await SendAndRetryAsync(app, "fenced", async (_, db) =>
        {
            await BuyAsync(db);
            await app.Services.GetRequiredService<IAfterCommit>().RunAsync(() => throw new IOException("The mail server is unavailable."));
            return Ok;
        });

        result.ShouldBe((Ok, 1, 0));
    }

    [Fact]
    public async Task Response_in_the_transaction_is_replayed_after_a_failure_that_follows_its_commit()
    {
        var app = DisposeAfterTest(await RetryApp.StartAsync(Configure, storesResponses: true));
        var key = Guid.NewGuid();

        (await app.SendAsync("fenced", Id, key, BuyAndSucceedAsync)).ShouldNotBe(Ok);
        (await app.SendAsync("fenced", Id, key, BuyAndSucceedAsync)).ShouldBe(Ok);

        await StockShouldBeAsync(99);

        void Configure(DbContextOptionsBuilder options) => Database.Configure(options.AddInterceptors(new LostCommitReply()));
    }

    [Fact]
    public async Task Exception_of_an_interceptor_after_the_save_keeps_the_key()
    {
        var app = DisposeAfterTest(await RetryApp.StartAsync(options => Database.Configure(options.AddInterceptors(new FailingPublisher()))));

        (await SendAndRetryAsync(app, "locked", BuyAndSucceedAsync)).ShouldBe((Gone, 1, 0));
    }

    [Fact]
    public async Task Only_the_first_410_of_an_endpoint_logs_the_warning_with_its_remedies()
    {
        var app = await StartAsync();
        var key = Guid.NewGuid();
        await app.SendAsync("unlocked", Id, key, (context, db) => BuyAndFailAsync(app, context, db, Failure.Throws));
        app.Log.CountEvent(RetryRejectedAfterCommit).ShouldBe(0);

        (await app.SendAsync("unlocked", Id, key, BuyAndSucceedAsync)).ShouldBe(Gone);
        (await app.SendAsync("unlocked", Id, key, BuyAndSucceedAsync)).ShouldBe(Gone);

        var warning = app.Log.Collector.GetSnapshot().Where(entry => entry.Id.Id == RetryRejectedAfterCommit).ShouldHaveSingleItem();
        warning.Message.ShouldContain("[Fenced]");
        warning.Message.ShouldContain("IAfterCommit");
        warning.Message.ShouldContain("DoNotKeepAnswer");
    }

    private async Task VerifyRetryAfterEachFailureAsync(string route, bool storesResponses, bool hasInnerMiddleware)
    {
        var app = await StartAsync(storesResponses, hasInnerMiddleware);
        foreach (var failure in Enum.GetValues<Failure>())
        {
            var withoutCommit = await SendAndRetryAsync(app, route, (context, _) => FailAsync(app, context, failure));
            var afterCommit = await SendAndRetryAsync(app, route, (context, db) => BuyAndFailAsync(app, context, db, failure));

            withoutCommit.ShouldBe((Ok, 0, 1), $"{failure}");
            afterCommit.ShouldBe(RequestsRetry(failure) ? (Ok, 1, 1) : (Gone, 1, 0), $"{failure}");
        }
    }

    private static bool RequestsRetry(Failure failure) => failure is Failure.Returns503 or Failure.Returns409 or Failure.DiscardsAndThrows;

    private static async Task<int> FailAsync(RetryApp app, HttpContext context, Failure failure)
    {
        switch (failure)
        {
            case Failure.ThrowsLockConflict:
                throw new LockConflictException("invoice", TimeSpan.Zero);
            case Failure.IsCanceled:
                await app.CancelAsync(context);
                throw new OperationCanceledException(context.RequestAborted);
            case Failure.IsCanceledAndReturns503:
                await app.CancelAsync(context);
                return 503;
            case Failure.Aborts:
                context.Abort();
                return Ok;
            case Failure.DiscardsAndThrows:
                context.DoNotKeepAnswer();
                break;
        }

        return failure switch
        {
            Failure.Returns500 => 500,
            Failure.Returns504 => 504,
            Failure.Returns503 => 503,
            Failure.Returns409 => 409,
            _ => throw new IOException("The mail server is unavailable."),
        };
    }

    private async Task<int> BuyAndFailAsync(RetryApp app, HttpContext context, ShopDb db, Failure failure)
    {
        await BuyAsync(db);
        return await FailAsync(app, context, failure);
    }

    private sealed class LostCommitReply : DbTransactionInterceptor
    {
        public override Task TransactionCommittedAsync(
            DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default) =>
            throw new IOException("The connection was reset.");
    }

    private sealed class FailingPublisher : SaveChangesInterceptor
    {
        // The rejected query must not be mistaken for a rejection of the save.
        public override async ValueTask<int> SavedChangesAsync(
            SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default) =>
            await eventData.Context!.Database.SqlQuery<int>($"SELECT missing AS Value FROM products").FirstAsync(cancellationToken);
    }
}
