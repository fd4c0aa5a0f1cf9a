using Microsoft.Extensions.Hosting;

namespace RedisLocking.Recipes.Tests.Operations;

/// <summary>Tests the advice for the grace period in docs/locks/failures.md.</summary>
public sealed class ShutdownTests(RedisServerFixture redis) : RecipeTest(redis)
{
    private const string Route = "/credit";

    private int _arrivals;

    [Fact]
    public async Task Shutdown_lets_a_running_and_a_waiting_request_complete_and_release_their_lock()
    {
        var app = await StartInstanceAsync(TestTimeouts.LongOperation);
        await StartAsync();
        var save = Writes.PauseNext();
        var running = app.PostAsync(Route);
        await save.WaitUntilReachedAsync();
        var waiting = app.PostAsync(Route);
        await Eventually.BecomesTrueAsync(() => Volatile.Read(ref _arrivals) == 2, "the second request has arrived");

        var stopping = app.StopAsync();
        await Eventually.BecomesTrueAsync(() => app.Lifetime.ApplicationStopping.IsCancellationRequested, "the shutdown has started");
        await save.ResumeAsync();
        await stopping;

        await running.ShouldReturnAsync(200);
        await waiting.ShouldReturnAsync(200);
        (await GetBalanceAsync()).ShouldBe(20);
        (await Administration.FindAsync("account:1")).ShouldBeNull();
    }

    [Fact]
    public async Task Request_that_outlasts_ShutdownTimeout_is_aborted_and_leaves_its_lock_held()
    {
        var app = await StartInstanceAsync(TimeSpan.FromMilliseconds(100));
        await StartAsync();
        var save = Writes.PauseNext();
        var running = app.PostAsync(Route);
        await save.WaitUntilReachedAsync();

        await app.StopAsync();

        await Should.ThrowAsync<HttpRequestException>(running);
        (await Administration.FindAsync("account:1")).ShouldNotBeNull();
        save.Fail();
    }

    private Task<WebApplication> StartInstanceAsync(TimeSpan shutdownTimeout) =>
        StartAsync(Map, builder => builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = shutdownTimeout));

    private void Map(WebApplication app)
    {
        app.Use((context, next) =>
        {
            Interlocked.Increment(ref _arrivals);
            return next(context);
        });
        app.MapPost(Route, [Locked("account:1", WaitMilliseconds = -1)] (ShopDb db) => db.CreditAsync(1));
    }
}
