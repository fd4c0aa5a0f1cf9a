using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests that the response of a canceled endpoint isn't stored as final, even if the endpoint returns normally.</summary>
[Tier.Unit]
public sealed class InterruptedRequestTests
{
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TestApp? _app;
    private int _runs;

    private DirectedLocks Locks => _app!.Locks;

    [Fact]
    public async Task An_answer_that_was_cut_off_when_the_lock_was_lost_is_not_kept()
    {
        await using var app = _app = await IdempotentApp.StartAsync(app => app.MapPost("/", (HttpContext context) => CountAsync(context)).RequireIdempotency());

        using var first = await app.Http.PostAsync("", ["a"]);

        await first.ProblemAsync(HttpStatusCode.ServiceUnavailable);
        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("[1,2]");
        app.Logs.Lines.ShouldContain(line => line.Id == 10);

        async IAsyncEnumerable<int> CountAsync(HttpContext context)
        {
            yield return 1;
            if (++_runs == 1)
                Locks.Lose(Locks.Granted.First());
            await Task.Yield();
            context.RequestAborted.ThrowIfCancellationRequested(); // ASP.NET Core catches the exception and truncates the response.
            yield return 2;
        }
    }

    [Fact]
    public async Task A_request_that_lost_its_lock_while_it_waited_for_another_one_runs_again()
    {
        await using var app = _app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", () => $"Run {++_runs}").RequireIdempotency().RequireLock("order", new LockPolicy { Wait = Timeout.InfiniteTimeSpan }));
        var order = await app.Locks.Mutex("order").AcquireAsync(TimeSpan.Zero);
        var first = app.Http.PostAsync("", ["a"]);
        await Eventually.BecomesTrueAsync(() => app.Locks.Asked.Count == 3, "the request waits for 'order'");

        app.Locks.Lose(app.Locks.Granted.Last());

        using var stopped = await first.WithPatience();
        await stopped.ProblemAsync(HttpStatusCode.ServiceUnavailable);
        await order.ReleaseAsync();
        (await app.Http.PostAsync("", ["a"]).TextAsync().WithPatience()).ShouldBe("Run 1");
    }

    [Fact]
    public async Task The_answer_of_a_request_that_was_aborted_is_not_kept()
    {
        await using var app = _app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", () =>
            {
                if (++_runs == 1)
                    Locks.Lose("order");
                return $"Run {_runs}";
            }).RequireIdempotency(new IdempotencyPolicy { Wait = Timeout.InfiniteTimeSpan }).RequireLock("order", new LockPolicy { WhenLost = WhenLost.Abort }),
            onKestrel: true);

        await Should.ThrowAsync<HttpRequestException>(() => app.Http.PostAsync("", ["a"]).WithPatience());

        using var second = await app.Http.PostAsync("", ["a"]).WithPatience();
        (await second.Content.ReadAsStringAsync(), second.IsReplay()).ShouldBe(("Run 2", false));
    }

    [Fact]
    public async Task An_answer_is_not_stored_with_the_data_after_the_lock_was_lost()
    {
        var isKept = false;
        await using var app = _app = await IdempotentApp.StartAsync(app => app.MapPost("/", async (HttpContext context) =>
        {
            Locks.Lose(Locks.Granted.Single());
            return await context.KeepAnswerAsync(Results.Text("cut off"), _ =>
            {
                isKept = true;
                return Task.CompletedTask;
            });
        }).RequireIdempotency());

        using var stopped = await app.Http.PostAsync("", ["a"]);

        await stopped.ProblemAsync(HttpStatusCode.ServiceUnavailable);
        isKept.ShouldBeFalse();
    }

    [Fact]
    public async Task A_stream_ends_with_its_client_and_does_not_run_again()
    {
        await using var app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", (HttpContext context) => TypedResults.ServerSentEvents(EndlessAsync(context)))
                .RequireIdempotency(new IdempotencyPolicy { Wait = Timeout.InfiniteTimeSpan }),
            onKestrel: true);
        using var hangingUp = new CancellationTokenSource();
        var first = app.Http.PostAsync("", ["a"], cancellationToken: hangingUp.Token);
        await _started.Task.WithPatience();

        await hangingUp.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => first.WithPatience());
        await _stopped.Task.WithPatience();

        using var second = await app.Http.PostAsync("", ["a"]).WithPatience();
        await second.ProblemAsync(HttpStatusCode.Gone);

        async IAsyncEnumerable<string> EndlessAsync(HttpContext context)
        {
            yield return "1";
            _started.SetResult();
            await context.RequestAborted.CancelledAsync();
            _stopped.SetResult();
            context.RequestAborted.ThrowIfCancellationRequested();
        }
    }
}
