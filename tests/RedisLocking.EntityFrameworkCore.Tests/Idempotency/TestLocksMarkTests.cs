using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>Tests that the commit marks in an application's tests follow the clock of <see cref="TestLocks"/>.</summary>
[Tier.Unit]
public sealed class TestLocksMarkTests(Databases databases) : RetryTest(databases, Provider.Sqlite)
{
    private readonly ManualTime _time = new(DateTimeOffset.UtcNow);
    private readonly Guid _key = Guid.NewGuid();

    [Fact]
    public async Task Request_runs_again_after_the_clock_has_passed_the_lifetime_of_its_key()
    {
        var app = await StartWithTestLocksAsync();
        (await app.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(Ok);

        _time.Advance(TimeSpan.FromHours(23));
        (await app.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(Ok);
        await StockShouldBeAsync(99);

        _time.Advance(TimeSpan.FromHours(2));
        (await app.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync)).ShouldBe(Ok);
        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Retry_finds_the_mark_of_a_request_that_is_still_running()
    {
        var app = await StartWithTestLocksAsync();
        int? retryStatus = null;

        await app.SendAsync("unlocked", Id, _key, async (context, db) =>
        {
            await BuyAsync(db);
            await app.CancelAsync(context);
            retryStatus = await SeparateAsyncFlow.RunAsync(() => app.SendAsync("unlocked", Id, _key, BuyAndSucceedAsync));
            return Ok;
        });

        retryStatus.ShouldBe(Gone);
        await StockShouldBeAsync(99);
    }

    private async Task<RetryApp> StartWithTestLocksAsync()
    {
        var locks = DisposeAfterTest(new TestLocks(_time));
        return DisposeAfterTest(await RetryApp.StartAsync(Database.Configure, time: _time, testLocks: locks));
    }
}
