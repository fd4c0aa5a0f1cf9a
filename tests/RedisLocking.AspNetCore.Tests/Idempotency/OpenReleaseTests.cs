using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests that storing the response concurrently with the release of a <c>[Locked]</c> lock is invisible to clients and middleware.</summary>
[Tier.Unit]
public sealed class OpenReleaseTests
{
    private const int MaxAnswerBytes = 100;

    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task The_answer_is_stored_during_the_release_and_sent_after_it()
    {
        await using var app = await StartAsync(() => Results.Text("done"));
        var first = await UntilReleaseAsync(app);

        await Eventually.BecomesTrueAsync(async () => await app.Http.PostAsync("orders", ["a"]).StatusAsync() == 200, "the answer is stored");

        first.IsCompleted.ShouldBeFalse();
        _release.SetResult();
        (await first.TextAsync().WithPatience()).ShouldBe("done");
        (await app.Locks.IsHeldAsync("order")).ShouldBeFalse();
    }

    [Theory]
    [InlineData("large", 200)]
    [InlineData("events", 200)]
    [InlineData("throws", 500)]
    [InlineData("fails", 503)]
    public async Task An_answer_that_is_not_kept_also_ends_after_the_release(string kind, int status)
    {
        await using var app = await StartAsync(() => kind switch
        {
            "large" => Results.Bytes(new byte[MaxAnswerBytes + 1]),
            "events" => Results.Text("data: 1\n\n", "text/event-stream"),
            "fails" => Results.StatusCode(status),
            _ => throw new IOException(),
        });
        var first = await UntilReleaseAsync(app);

        (await app.Http.PostAsync("orders", ["a"]).StatusAsync()).ShouldBe(409);

        first.IsCompleted.ShouldBeFalse();
        _release.SetResult();
        (await first.StatusAsync().WithPatience()).ShouldBe(status);
    }

    [Fact]
    public async Task Middleware_between_the_two_goes_on_after_the_release()
    {
        bool? wasReleased = null;
        await using var app = await StartAsync(() => Results.Ok(), pipeline => pipeline.UseIdempotency().Use(async (context, next) =>
        {
            await next(context);
            wasReleased = _release.Task.IsCompleted;
        }));
        var first = await UntilReleaseAsync(app);
        (await app.Http.PostAsync("orders", ["a"]).StatusAsync()).ShouldBe(409);

        _release.SetResult();

        (await first.StatusAsync().WithPatience(), wasReleased).ShouldBe((200, true));
    }

    [Fact]
    public async Task A_reused_key_is_refused_after_its_release_so_that_the_right_request_can_follow()
    {
        await using var app = await StartAsync(() => Results.StatusCode(500));
        (await app.Http.PostAsync("orders", ["a"]).StatusAsync()).ShouldBe(500);
        app.Locks.ReleaseGate = _release.Task;
        var reused = app.Http.PostAsync("orders", ["a"], """{"other":1}""");
        await Eventually.BecomesTrueAsync(() => app.Locks.Granted.Count == 3, "the second request has the key");
        (await app.Http.PostAsync("orders", ["a"]).StatusAsync()).ShouldBe(409);

        reused.IsCompleted.ShouldBeFalse();
        _release.SetResult();

        (await reused.StatusAsync().WithPatience()).ShouldBe(422);
        (await app.Http.PostAsync("orders", ["a"]).StatusAsync()).ShouldBe(500);
    }

    private static Task<TestApp> StartAsync(Func<IResult> handler, Action<WebApplication>? pipeline = null) => TestApp.StartBareAsync(
        app =>
        {
            pipeline?.Invoke(app);
            app.MapPost("/orders", handler).RequireLock("order").RequireIdempotency(new IdempotencyPolicy { MaxAnswerBytes = MaxAnswerBytes });
        },
        services => services.AddEndpointLocking(),
        onKestrel: true);

    /// <summary>Sends a request and blocks its first release.</summary>
    private async Task<Task<HttpResponseMessage>> UntilReleaseAsync(TestApp app)
    {
        app.Locks.ReleaseGate = _release.Task;
        var answer = app.Http.PostAsync("orders", ["a"]);
        await app.Locks.ReleaseAsked.WithPatience();
        return answer;
    }
}
