using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests that storing the response concurrently with the release of a <c>[Locked]</c> lock is invisible to clients and middleware.</summary>
[Tier.Unit]
public sealed class PendingReleaseTests
{
    private const int MaxResponseBytes = 100;

    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Response_is_stored_during_the_lock_release_and_sent_after_it()
    {
        await using var app = await StartAsync(() => Results.Text("done"));
        var first = await RunUntilReleaseAsync(app);

        await Eventually.BecomesTrueAsync(async () => await app.Http.PostAsync("orders", ["a"]).GetStatusAsync() == 200, "the response is stored");

        first.IsCompleted.ShouldBeFalse();
        _release.SetResult();
        (await first.ReadTextAsync().WithTestTimeout()).ShouldBe("done");
        (await app.Locks.IsHeldAsync("order")).ShouldBeFalse();
    }

    [Theory]
    [InlineData("large", 200)]
    [InlineData("events", 200)]
    [InlineData("throws", 500)]
    [InlineData("fails", 503)]
    public async Task Response_that_is_not_stored_also_completes_after_the_lock_release(string kind, int status)
    {
        await using var app = await StartAsync(() => kind switch
        {
            "large" => Results.Bytes(new byte[MaxResponseBytes + 1]),
            "events" => Results.Text("data: 1\n\n", "text/event-stream"),
            "fails" => Results.StatusCode(status),
            _ => throw new IOException(),
        });
        var first = await RunUntilReleaseAsync(app);

        // The first request still holds its key, and no response is stored for a duplicate.
        (await app.Http.PostAsync("orders", ["a"]).GetStatusAsync()).ShouldBe(409);

        first.IsCompleted.ShouldBeFalse();
        _release.SetResult();
        (await first.GetStatusAsync().WithTestTimeout()).ShouldBe(status);
    }

    [Fact]
    public async Task Middleware_between_idempotency_and_locking_continues_after_the_lock_release()
    {
        var wasReleased = false;
        await using var app = await StartAsync(() => Results.Ok(), pipeline => pipeline.UseIdempotency().Use(async (context, next) =>
        {
            await next(context);
            wasReleased = _release.Task.IsCompleted;
        }));
        var first = await RunUntilReleaseAsync(app);

        // A duplicate is rejected, because the first request hasn't stored its response yet.
        (await app.Http.PostAsync("orders", ["a"]).GetStatusAsync()).ShouldBe(409);

        _release.SetResult();

        (await first.GetStatusAsync().WithTestTimeout()).ShouldBe(200);
        wasReleased.ShouldBeTrue();
    }

    [Fact]
    public async Task Reused_key_is_rejected_only_after_its_lock_is_released()
    {
        await using var app = await StartAsync(() => Results.StatusCode(500));

        // The first request fails, so its key is recorded without a response.
        (await app.Http.PostAsync("orders", ["a"]).GetStatusAsync()).ShouldBe(500);

        // Reuse the key with a different body, and block the release of the key's lock.
        app.Locks.ReleaseGate = _release.Task;
        var reused = app.Http.PostAsync("orders", ["a"], """{"other":1}""");

        // The first request acquired two locks: the key and "order".
        await Eventually.BecomesTrueAsync(() => app.Locks.Acquired.Count == 3, "the second request has the key");
        (await app.Http.PostAsync("orders", ["a"]).GetStatusAsync()).ShouldBe(409);

        reused.IsCompleted.ShouldBeFalse();
        _release.SetResult();

        (await reused.GetStatusAsync().WithTestTimeout()).ShouldBe(422);

        // The key's lock is free, so a retry of the original request runs.
        (await app.Http.PostAsync("orders", ["a"]).GetStatusAsync()).ShouldBe(500);
    }

    private static Task<TestApp> StartAsync(Func<IResult> handler, Action<WebApplication>? pipeline = null) => TestApp.StartBareAsync(
        app =>
        {
            pipeline?.Invoke(app);
            app.MapPost("/orders", handler).RequireLock("order").RequireIdempotency(new IdempotencyPolicy { MaxAnswerBytes = MaxResponseBytes });
        },
        services => services.AddRedisLocksWithTestProvider(),
        onKestrel: true);

    /// <summary>Sends a request and blocks its first release.</summary>
    private async Task<Task<HttpResponseMessage>> RunUntilReleaseAsync(TestApp app)
    {
        app.Locks.ReleaseGate = _release.Task;
        var response = app.Http.PostAsync("orders", ["a"]);
        await app.Locks.ReleaseStarted.WithTestTimeout();
        return response;
    }
}
