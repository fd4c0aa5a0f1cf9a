using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>Tests that a transaction doesn't count as a commit if the database terminates it, and the fence replaces the driver's exception.</summary>
public abstract class TerminatedRequestTests(Databases databases, Provider provider) : RetryTest(databases, provider)
{
    private static readonly TimeSpan DefaultIdleLimit = TimeSpan.FromMinutes(2);

    private readonly ManualTime _time = new(DateTimeOffset.UtcNow);

    public enum NextStep
    {
        Query,
        Save,
        Commit,
        Rollback,
    }

    public static MatrixTheoryData<NextStep, bool> Cases => new(Enum.GetValues<NextStep>(), [false, true]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Retry_runs_after_the_transaction_was_terminated_for_being_idle(NextStep step, bool isExposed)
    {
        var app = await StartWithManualTimeAsync();

        var result = await TerminateAndRetryAsync(app, step, isExposed, AdvanceToIdleLimitAsync);

        result.Failure.ShouldBeOfType<LockUnavailableException>();
        result.Retry.ShouldBe((Ok, 0, 1));
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Retry_runs_after_the_transaction_was_terminated_for_a_newer_holder(NextStep step, bool isExposed)
    {
        var app = await StartWithManualTimeAsync();
        var administration = app.Services.GetRequiredService<ILockAdministration>();

        var result = await TerminateAndRetryAsync(app, step, isExposed, async () => await administration.ForceReleaseAsync($"product:{Id}"));

        result.Failure.ShouldBeOfType<LockLostException>();
        result.Retry.ShouldBe((Ok, 0, 1));
    }

    [Fact]
    public async Task Retry_runs_after_the_transaction_of_a_fenced_endpoint_was_terminated()
    {
        var app = await StartWithManualTimeAsync();

        var result = await SendAndRetryAsync(app, "fenced", async (_, db) =>
        {
            await BuyAsync(db);
            await Database.BreakConnectionAsync(db);
            await AdvanceToIdleLimitAsync();
            return Ok;
        });

        result.ShouldBe((Ok, 0, 1));
    }

    [Fact]
    public async Task Termination_does_not_hide_a_previous_commit()
    {
        var app = await StartWithManualTimeAsync();

        var result = await RunAndThrowAsync(app, "locked", async db =>
        {
            await BuyAsync(db);
            await RunTerminatedTransactionAsync(db, NextStep.Commit, isExposed: false, AdvanceToIdleLimitAsync);
        });

        result.ShouldBe((Gone, 1, 0));
    }

    private async Task<RetryApp> StartWithManualTimeAsync() =>
        DisposeAfterTest(await RetryApp.StartAsync(Database.Configure, storesResponses: true, time: _time));

    private Task AdvanceToIdleLimitAsync()
    {
        _time.Advance(DefaultIdleLimit);
        return Task.CompletedTask;
    }

    private async Task<(Exception? Failure, (int?, int, int) Retry)> TerminateAndRetryAsync(RetryApp app, NextStep step, bool isExposed, Func<Task> cause)
    {
        Exception? failure = null;
        var retry = await RunAndThrowAsync(app, "locked", async db =>
            failure = await Record.ExceptionAsync(() => RunTerminatedTransactionAsync(db, step, isExposed, cause)));
        return (failure, retry);
    }

    private async Task RunTerminatedTransactionAsync(ShopDb db, NextStep step, bool isExposed, Func<Task> cause)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        if (isExposed)
            _ = transaction.GetDbTransaction();
        await BuyAsync(db);
        await Database.BreakConnectionAsync(db);
        await cause();

        var next = step switch
        {
            NextStep.Query => db.Products.CountAsync(),
            NextStep.Save => db.Add(new Product { Id = -Id }).Context.SaveChangesAsync(),
            NextStep.Commit => transaction.CommitAsync(),
            _ => transaction.RollbackAsync(),
        };
        await next;
    }
}

[Tier.System]
public sealed class PostgreSqlTerminatedRequestTests(Databases databases) : TerminatedRequestTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorTerminatedRequestTests(Databases databases) : TerminatedRequestTests(databases, Provider.MySqlConnector);
