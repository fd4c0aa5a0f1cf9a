using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests what is stored if an idempotent request is interrupted by a lost lock, an abort, or a client disconnect.</summary>
[Tier.Unit]
public sealed class InterruptedRequestTests
{
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TestApp? _app;
    private int _runs;

    private FakeLockProvider Locks => _app!.Locks;

    [Fact]
    public async Task Response_truncated_by_a_lost_lock_is_not_stored()
    {
        await using var app = await StartAsync(app => app.MapPost("/", (HttpContext context) => CountAsync(context)).RequireIdempotency());

        using var first = await app.Http.PostAsync("", ["a"]);

        await first.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("[1,2]");
        app.Logs.Lines.ShouldContain(line => line.Id == LogEventIds.ResponseOutdated);

        async IAsyncEnumerable<int> CountAsync(HttpContext context)
        {
            yield return 1;
            _runs++;
            if (_runs == 1)
                Locks.Lose(Locks.Acquired.First()); // The lock of the idempotency key.
            await Task.Yield();
            context.RequestAborted.ThrowIfCancellationRequested(); // ASP.NET Core catches the exception and truncates the response.
            yield return 2;
        }
    }

    [Fact]
    public async Task Request_that_loses_its_key_while_waiting_for_another_lock_runs_on_retry()
    {
        await using var app = await StartAsync(
            app => app.MapPost("/", () => $"Run {++_runs}").RequireIdempotency().RequireLock("order", new LockPolicy { Wait = Timeout.InfiniteTimeSpan }));
        var order = await app.Locks.Mutex("order").AcquireAsync(TimeSpan.Zero);
        var first = app.Http.PostAsync("", ["a"]);

        // The attempts are the test's for "order", the request's for its key, and the request's for "order".
        await Eventually.BecomesTrueAsync(() => app.Locks.Attempts.Count == 3, "the request waits for 'order'");

        var keyLockName = app.Locks.Acquired.Last();
        app.Locks.Lose(keyLockName);

        using var stopped = await first.WithTestTimeout();
        await stopped.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        await order.ReleaseAsync();
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync().WithTestTimeout()).ShouldBe("Run 1");
    }

    [Fact]
    public async Task Response_of_an_aborted_request_is_not_stored()
    {
        await using var app = await StartAsync(
            app => app.MapPost("/", () =>
            {
                _runs++;
                if (_runs == 1)
                    Locks.Lose("order");
                return $"Run {_runs}";
            }).RequireIdempotency(new IdempotencyPolicy { Wait = Timeout.InfiniteTimeSpan }).RequireLock("order", new LockPolicy { WhenLost = WhenLost.Abort }),
            onKestrel: true);

        await Should.ThrowAsync<HttpRequestException>(() => app.Http.PostAsync("", ["a"]).WithTestTimeout());

        using var second = await app.Http.PostAsync("", ["a"]).WithTestTimeout();
        (await second.Content.ReadAsStringAsync()).ShouldBe("Run 2");
        second.IsReplay().ShouldBeFalse();
    }

    [Fact]
    public async Task KeepAnswerAsync_does_not_store_the_response_after_the_lock_is_lost()
    {
        var isStored = false;
        await using var app = await StartAsync(app => app.MapPost("/", async (HttpContext context) =>
        {
            Locks.Lose(Locks.Acquired.Single());
            return await context.KeepAnswerAsync(Results.Text("cut off"), _ =>
            {
                isStored = true;
                return Task.CompletedTask;
            });
        }).RequireIdempotency());

        using var stopped = await app.Http.PostAsync("", ["a"]);

        await stopped.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        isStored.ShouldBeFalse();
    }

    [Fact]
    public async Task Stream_is_canceled_when_the_client_disconnects_and_does_not_run_again()
    {
        await using var app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", (HttpContext context) => TypedResults.ServerSentEvents(StreamUntilAbortedAsync(context)))
                .RequireIdempotency(new IdempotencyPolicy { Wait = Timeout.InfiniteTimeSpan }),
            onKestrel: true);
        using var disconnect = new CancellationTokenSource();
        var first = app.Http.PostAsync("", ["a"], cancellationToken: disconnect.Token);
        await _started.Task.WithTestTimeout();

        await disconnect.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => first.WithTestTimeout());
        await _stopped.Task.WithTestTimeout();

        using var second = await app.Http.PostAsync("", ["a"]).WithTestTimeout();
        await second.ShouldBeProblemAsync(HttpStatusCode.Gone);

        async IAsyncEnumerable<string> StreamUntilAbortedAsync(HttpContext context)
        {
            yield return "1";
            _started.SetResult();
            await context.RequestAborted.WaitForCancellationAsync();
            _stopped.SetResult();
            context.RequestAborted.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Starts the application, and makes its lock provider available to the handlers through <see cref="Locks"/>.</summary>
    private async Task<TestApp> StartAsync(Action<WebApplication> map, bool onKestrel = false)
    {
        _app = await IdempotentApp.StartAsync(map, onKestrel: onKestrel);
        return _app;
    }
}
