using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests concurrent requests with the same key, and interruptions of the first request.</summary>
[Tier.Unit]
public sealed class DuplicateRequestTests
{
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _secondResponded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ManualTime _time = new();
    private int _runs;

    [Fact]
    public async Task Concurrent_duplicate_request_returns_409()
    {
        await using var app = await StartAsync(new IdempotencyPolicy { RetryAfter = TimeSpan.FromSeconds(3) });
        var first = app.Http.PostAsync("", ["a"]);
        await _started.Task.WithTestTimeout();

        using var rejected = await app.Http.PostAsync("", ["a"]);
        using var different = await app.Http.PostAsync("", ["a"], """{"other":1}""");
        _gate.SetResult();

        await rejected.ShouldBeProblemAsync(HttpStatusCode.Conflict);
        rejected.Headers.RetryAfter!.Delta.ShouldBe(TimeSpan.FromSeconds(3));
        await different.ShouldBeProblemAsync(HttpStatusCode.UnprocessableEntity);
        (await first.ReadTextAsync()).ShouldBe("Run 1");

        // After the first request has completed, a retry receives its response.
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 1");
    }

    [Fact]
    public async Task Concurrent_duplicate_request_waits_for_the_first_response_when_Wait_is_set()
    {
        await using var app = await StartAsync(new IdempotencyPolicy { Wait = Timeout.InfiniteTimeSpan });
        var first = app.Http.PostAsync("", ["a"]);
        await _started.Task.WithTestTimeout();
        var others = Enumerable.Range(0, 5).Select(_ => app.Http.PostAsync("", ["a"]).ReadTextAsync()).ToArray();

        _gate.SetResult();

        (await first.ReadTextAsync()).ShouldBe("Run 1");
        (await Task.WhenAll(others).WithTestTimeout()).ShouldAllBe(text => text == "Run 1");
        _runs.ShouldBe(1);
    }

    [Fact]
    public async Task Exactly_one_of_many_concurrent_duplicate_requests_runs()
    {
        _gate.SetResult();
        await using var app = await StartAsync(new IdempotencyPolicy());

        for (var round = 1; round <= 20; round++)
        {
            var responses = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => app.Http.PostAsync("", [$"{round}"])));
            responses.ShouldAllBe(response => response.StatusCode == HttpStatusCode.OK || response.StatusCode == HttpStatusCode.Conflict);

            // Each round has its own key, so the run number equals the round only if every key has run once.
            (await app.Http.PostAsync("", [$"{round}"]).ReadTextAsync()).ShouldBe($"Run {round}");
        }
    }

    [Fact]
    public async Task Newer_response_takes_precedence_over_a_request_that_lost_its_lock()
    {
        await using var app = await StartAsync(new IdempotencyPolicy());
        var first = app.Http.PostAsync("", ["a"]);
        await _started.Task.WithTestTimeout();
        await LoseLockAsync(app);
        _gate.SetResult();

        // The first request waits until the second one has responded.
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 2");
        _secondResponded.SetResult();

        using var outdated = await first;
        await outdated.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 2");
        app.Logs.Lines.ShouldContain(line => line.Id == LogEventIds.ResponseOutdated && line.Text.Contains("lost its lock", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Idempotent_endpoint_canceled_by_a_lost_lock_returns_503()
    {
        await using var app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", async (CancellationToken cancellationToken) =>
            {
                _started.SetResult();
                await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
            }).RequireIdempotency(),
            services: services => services.AddInMemoryLocking());
        var first = app.Http.PostAsync("", ["a"]);
        await _started.Task.WithTestTimeout();

        await LoseLockAsync(app);

        using var stopped = await first.WithTestTimeout();
        await stopped.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
    }

    [Fact]
    public async Task Request_continues_and_its_response_is_stored_after_the_client_disconnects()
    {
        CancellationToken handlerToken = default;
        await using var app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", async (HttpContext context, CancellationToken cancellationToken) =>
            {
                handlerToken = cancellationToken;
                _started.TrySetResult();
                await _gate.Task;
                return $"Run {++_runs}";
            }).RequireIdempotency(new IdempotencyPolicy { Wait = Timeout.InfiniteTimeSpan }),
            onKestrel: true);
        using var disconnect = new CancellationTokenSource();
        var first = app.Http.PostAsync("", ["a"], cancellationToken: disconnect.Token);
        await _started.Task.WithTestTimeout();

        await disconnect.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => first.WithTestTimeout());
        var second = app.Http.PostAsync("", ["a"]).ReadTextAsync();
        handlerToken.IsCancellationRequested.ShouldBeFalse();
        _gate.SetResult();

        (await second.WithTestTimeout()).ShouldBe("Run 1");
        _runs.ShouldBe(1);
    }

    [Fact]
    public async Task Retry_runs_the_handler_again_after_an_exception()
    {
        await using var app = await IdempotentApp.StartAsync(app => app.MapPost("/", () =>
        {
            _runs++;
            if (_runs == 1)
                throw new InvalidOperationException("The first run fails.");

            return $"Run {_runs}";
        }).RequireIdempotency());

        await Should.ThrowAsync<InvalidOperationException>(() => app.Http.PostAsync("", ["a"]));

        // The first retry runs the handler, and the second retry receives its stored response.
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 2");
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 2");
    }

    [Fact]
    public async Task Request_runs_again_after_its_stored_response_expires()
    {
        _gate.SetResult();
        await using var app = await StartAsync(new IdempotencyPolicy { KeepFor = TimeSpan.FromMinutes(5) });
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 1");

        _time.Advance(TimeSpan.FromMinutes(4));
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 1");
        _time.Advance(TimeSpan.FromMinutes(2));

        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 2");
    }

    private Task<TestApp> StartAsync(IdempotencyPolicy policy) => IdempotentApp.StartAsync(
        app => app.MapPost("/", RunAsync).RequireIdempotency(policy),
        services: services => services.RemoveAll<IAnswerStore>().AddSingleton<TimeProvider>(_time).AddInMemoryLocking());

    private async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var run = Interlocked.Increment(ref _runs);
        _started.TrySetResult();
        await _gate.Task;
        if (cancellationToken.IsCancellationRequested)
            await _secondResponded.Task.WithTestTimeout(); // The handler ignores the loss of its lock.
        return $"Run {run}";
    }

    private static async Task LoseLockAsync(TestApp app)
    {
        var locks = app.Services.GetRequiredService<ILockAdministration>();
        var held = (await locks.ListAsync()).Locks.ShouldHaveSingleItem();
        (await locks.ForceReleaseAsync(held.Name)).ShouldNotBeNull();
    }
}
