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
public sealed class RepeatedRequestTests
{
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ManualTime _time = new();
    private int _runs;

    [Fact]
    public async Task A_request_beside_the_first_one_is_409()
    {
        await using var app = await StartAsync(new IdempotencyPolicy { RetryAfter = TimeSpan.FromSeconds(3) });
        var first = app.Http.PostAsync("", ["a"]);
        await _started.Task.WithPatience();

        using var refused = await app.Http.PostAsync("", ["a"]);
        using var different = await app.Http.PostAsync("", ["a"], """{"other":1}""");
        _gate.SetResult();

        await refused.ProblemAsync(HttpStatusCode.Conflict);
        refused.Headers.RetryAfter!.Delta.ShouldBe(TimeSpan.FromSeconds(3));
        await different.ProblemAsync(HttpStatusCode.UnprocessableEntity);
        (await first.TextAsync()).ShouldBe("Run 1");
        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("Run 1");
    }

    [Fact]
    public async Task A_request_beside_the_first_one_waits_for_its_answer_if_the_policy_says_so()
    {
        await using var app = await StartAsync(new IdempotencyPolicy { Wait = Timeout.InfiniteTimeSpan });
        var first = app.Http.PostAsync("", ["a"]);
        await _started.Task.WithPatience();
        var others = Enumerable.Range(0, 5).Select(_ => app.Http.PostAsync("", ["a"]).TextAsync()).ToArray();

        _gate.SetResult();

        (await first.TextAsync()).ShouldBe("Run 1");
        (await Task.WhenAll(others).WithPatience()).ShouldAllBe(text => text == "Run 1");
        _runs.ShouldBe(1);
    }

    [Fact]
    public async Task Of_many_requests_at_once_one_runs()
    {
        _gate.SetResult();
        await using var app = await StartAsync(new IdempotencyPolicy());

        for (var round = 1; round <= 20; round++)
        {
            var answers = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => app.Http.PostAsync("", [$"{round}"])));
            answers.ShouldAllBe(answer => answer.StatusCode == HttpStatusCode.OK || answer.StatusCode == HttpStatusCode.Conflict);
            (await app.Http.PostAsync("", [$"{round}"]).TextAsync()).ShouldBe($"Run {round}");
        }
    }

    [Fact]
    public async Task A_request_that_lost_its_lock_gives_way_to_the_answer_of_the_next_one()
    {
        await using var app = await StartAsync(new IdempotencyPolicy());
        var first = app.Http.PostAsync("", ["a"]);
        await _started.Task.WithPatience();
        await LoseLockAsync(app);
        _gate.SetResult();

        // The first request waits until the second one has responded.
        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("Run 2");
        _secondAnswered.SetResult();

        using var outdated = await first;
        await outdated.ProblemAsync(HttpStatusCode.ServiceUnavailable);
        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("Run 2");
        app.Logs.Lines.ShouldContain(line => line.Id == 10 && line.Text.Contains("lost its lock", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_endpoint_that_stops_when_it_loses_its_lock_is_503()
    {
        await using var app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", async (CancellationToken cancellationToken) =>
            {
                _started.SetResult();
                await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
            }).RequireIdempotency(),
            services: services => services.AddInMemoryLocking());
        var first = app.Http.PostAsync("", ["a"]);
        await _started.Task.WithPatience();

        await LoseLockAsync(app);

        using var stopped = await first.WithPatience();
        await stopped.ProblemAsync(HttpStatusCode.ServiceUnavailable);
    }

    [Fact]
    public async Task A_request_whose_client_hangs_up_goes_on_and_its_answer_is_kept()
    {
        CancellationToken seen = default;
        await using var app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", async (HttpContext context, CancellationToken cancellationToken) =>
            {
                seen = cancellationToken;
                _started.TrySetResult();
                await _gate.Task;
                return $"Run {++_runs}";
            }).RequireIdempotency(new IdempotencyPolicy { Wait = Timeout.InfiniteTimeSpan }),
            onKestrel: true);
        using var hangingUp = new CancellationTokenSource();
        var first = app.Http.PostAsync("", ["a"], cancellationToken: hangingUp.Token);
        await _started.Task.WithPatience();

        await hangingUp.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => first.WithPatience());
        var second = app.Http.PostAsync("", ["a"]).TextAsync();
        seen.IsCancellationRequested.ShouldBeFalse();
        _gate.SetResult();

        (await second.WithPatience()).ShouldBe("Run 1");
        _runs.ShouldBe(1);
    }

    [Fact]
    public async Task A_request_whose_endpoint_fails_runs_again()
    {
        await using var app = await IdempotentApp.StartAsync(app =>
            app.MapPost("/", () => ++_runs == 1 ? throw new InvalidOperationException("The first run fails.") : $"Run {_runs}").RequireIdempotency());

        await Should.ThrowAsync<InvalidOperationException>(() => app.Http.PostAsync("", ["a"]));

        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("Run 2");
        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("Run 2");
    }

    [Fact]
    public async Task A_request_runs_again_when_its_answer_has_expired()
    {
        _gate.SetResult();
        await using var app = await StartAsync(new IdempotencyPolicy { KeepFor = TimeSpan.FromMinutes(5) });
        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("Run 1");

        _time.Advance(TimeSpan.FromMinutes(4));
        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("Run 1");
        _time.Advance(TimeSpan.FromMinutes(2));

        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("Run 2");
    }

    private readonly TaskCompletionSource _secondAnswered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task<TestApp> StartAsync(IdempotencyPolicy policy) => IdempotentApp.StartAsync(
        app => app.MapPost("/", RunAsync).RequireIdempotency(policy),
        services: services => services.RemoveAll<IAnswerStore>().AddSingleton<TimeProvider>(_time).AddInMemoryLocking());

    private async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var run = Interlocked.Increment(ref _runs);
        _started.TrySetResult();
        await _gate.Task;
        if (cancellationToken.IsCancellationRequested)
            await _secondAnswered.Task.WithPatience(); // The handler ignores the loss of its lock.
        return $"Run {run}";
    }

    private static async Task LoseLockAsync(TestApp app)
    {
        var locks = app.Services.GetRequiredService<ILockAdministration>();
        var held = (await locks.ListAsync()).Locks.ShouldHaveSingleItem();
        (await locks.ForceReleaseAsync(held.Name)).ShouldNotBeNull();
    }
}
