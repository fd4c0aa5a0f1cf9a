using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests that a handler that has started never runs again for the same key.</summary>
[Tier.Unit]
public sealed class AtMostOnceTests
{
    private static readonly IdempotencyPolicy AtMostOncePolicy = new() { AtMostOnce = true };

    private int _runs;

    [Theory]
    [InlineData(200)]
    [InlineData(401)]
    [InlineData(409)]
    [InlineData(502)]
    public async Task AtMostOnce_replays_responses_with_any_status_code(int status)
    {
        await using var app = await StartAsync(() => Results.Text(RecordRun(), statusCode: status));

        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(status);
        using var replay = await app.Http.PostAsync("", ["a"]);

        ((int)replay.StatusCode).ShouldBe(status);
        (await replay.Content.ReadAsStringAsync()).ShouldBe("Run 1");
    }

    [Fact]
    public async Task AtMostOnce_returns_410_after_the_handler_throws()
    {
        await using var app = await StartAsync(string () => throw new FormatException(RecordRun()));
        await Should.ThrowAsync<FormatException>(() => app.Http.PostAsync("", ["a"]));

        using var retry = await app.Http.PostAsync("", ["a"]);

        (await retry.ShouldBeProblemAsync(HttpStatusCode.Gone)).GetDetail().ShouldContain("Check whether it had an effect");
        _runs.ShouldBe(1);
    }

    [Theory]
    [InlineData(true, false, 1)]
    [InlineData(false, true, 2)]
    [InlineData(null, true, 1)]
    [InlineData(null, false, 2)]
    public async Task AtMostOnce_on_the_attribute_overrides_the_policy(bool? onAttribute, bool inPolicy, int runs)
    {
        var attribute = onAttribute is { } value ? new IdempotentAttribute { AtMostOnce = value } : new IdempotentAttribute();
        await using var app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", () => Results.Text(RecordRun(), statusCode: 500)).RequireIdempotency(attribute),
            options => options.DefaultPolicy = options.DefaultPolicy with { AtMostOnce = inPolicy });

        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(500);
        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(500);

        _runs.ShouldBe(runs);
    }

    [Fact]
    public async Task Startup_fails_when_the_attribute_sets_AtMostOnce_and_the_policy_proceeds_during_an_outage() =>
        (await Should.ThrowAsync<InvalidOperationException>(() => IdempotentApp.StartAsync(
            app => app.MapPost("/", [Idempotent(AtMostOnce = true)] () => ""),
            options => options.DefaultPolicy = options.DefaultPolicy with { WhenUnavailable = WhenUnavailable.Proceed })))
                .Message.ShouldContain("Remove one of them");

    [Fact]
    public async Task AtMostOnce_returns_409_while_the_key_is_locked_and_410_after_the_lock_is_lost()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var app = await StartAsync(
            () =>
            {
                Interlocked.Increment(ref _runs);
                return gate.Task;
            },
            services => services.AddInMemoryLocking());
        var first = app.Http.PostAsync("", ["a"]).GetStatusAsync();
        await Eventually.BecomesTrueAsync(() => _runs == 1, "the first request runs");

        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(409);

        var administration = app.Services.GetRequiredService<ILockAdministration>();
        var keyLock = (await administration.ListAsync()).Locks.Single();
        await administration.ForceReleaseAsync(keyLock.Name);
        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(410);

        gate.SetResult();
        await first.WithTestTimeout();
        _runs.ShouldBe(1);
    }

    [Fact]
    public async Task AtMostOnce_key_remains_usable_after_an_endpoint_lock_conflict()
    {
        await using var app = await StartAsync([Locked("order")] () => RecordRun());
        await using (await app.Locks.Mutex("order").AcquireAsync(TimeSpan.Zero))
            (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(409);

        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 1");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task AtMostOnce_handler_does_not_run_if_its_start_cannot_be_recorded(bool isOutage)
    {
        using var locks = new InMemoryLockProvider();
        await using var app = await StartAsync(
            () => ++_runs, services => services.AddSingleton<IAnswerStore>(new FailingResponseStore(locks.Answers, isOutage)));

        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(503);

        _runs.ShouldBe(0);
    }

    [Fact]
    public async Task AtMostOnce_failure_after_the_commit_does_not_replace_the_committed_response()
    {
        await using var app = await StartAsync(async (HttpContext context, IAnswerStore responseStore) =>
        {
            await context.KeepAnswerAsync(Results.Text("paid"), response => responseStore.KeepAsync(response).AsTask());
            return Results.Problem("The receipt was not sent.");
        });

        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(500);
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("paid");
    }

    [Fact]
    public async Task Startup_fails_when_AtMostOnce_is_combined_with_WhenUnavailable_Proceed() =>
        (await Should.ThrowAsync<InvalidOperationException>(() => IdempotentApp.StartAsync(
            app => app.MapPost("/", () => "").RequireIdempotency(AtMostOncePolicy with { WhenUnavailable = WhenUnavailable.Proceed }))))
                .Message.ShouldContain("Remove one of them");

    [Fact]
    public async Task Startup_fails_when_AtMostOnce_is_combined_with_Resumable() =>
        (await Should.ThrowAsync<InvalidOperationException>(() => IdempotentApp.StartAsync(
            app => app.MapPost("/", [Idempotent(AtMostOnce = true)] () => ""),
            options => options.DefaultPolicy = options.DefaultPolicy with { Resumable = true })))
                .Message.ShouldContain("both AtMostOnce and Resumable");

    private string RecordRun() => $"Run {++_runs}";

    private static Task<TestApp> StartAsync(Delegate handler, Action<IServiceCollection>? services = null) =>
        IdempotentApp.StartAsync(app => app.MapPost("/", handler).RequireIdempotency(AtMostOncePolicy), services: services);
}
