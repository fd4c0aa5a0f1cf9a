using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Diagnostics;

[Tier.Unit]
public sealed class RequestMetricsTests
{
    [Fact]
    public async Task Requests_to_idempotent_endpoints_are_counted_by_result()
    {
        await using var app = await IdempotentApp.StartAsync(app =>
        {
            app.MapPost("/orders", [Idempotent(RequireKey = true)] () => "");
            app.MapPost("/open", () => "").RequireIdempotency(new IdempotencyPolicy { WhenUnavailable = WhenUnavailable.Proceed });
        });
        using var measured = Measure(app.Services);

        await app.Http.PostAsync("orders", ["a"]);
        await app.Http.PostAsync("orders", ["a"]);
        await app.Http.PostAsync("orders", ["a"], "other");
        await app.Http.PostAsync("orders", []);
        app.Locks.IsDown = true;
        await app.Http.PostAsync("orders", ["a"]);
        await app.Http.PostAsync("open", ["a"]);

        string[] results = ["executed", "replayed", "reused", "invalid", "unavailable"];
        measured.TagsInOrder("redislocking.idempotent.requests").ShouldBe(
            [
                .. results.Select(result => $"http.route=/orders redislocking.policy=default redislocking.result={result}"),
                "http.route=/open redislocking.policy=own redislocking.result=proceeded",
            ]);
    }

    [Fact]
    public async Task Requests_and_waits_are_measured_by_route_policy_and_result()
    {
        await using var app = await TestApp.StartAsync(
            app =>
            {
                app.MapPost("/orders/{id}", () => "").RequireLock("order:{id}");
                app.MapPost("/open/{id}", [Locked("order:{id}", Policy = "open")] () => "");
                app.MapPost("/own", () => "").RequireLock("own", new LockPolicy());
                app.MapPost("/free", () => "");
            },
            services: services => services.Configure<LockPolicies>(policies =>
            {
                policies.AcceptAnyValue = false;
                policies.Add("open", new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });
            }));
        using var measured = Measure(app.Services);

        await app.Http.PostAsync("orders/7", content: null);
        await using (await app.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero))
            await app.Http.PostAsync("orders/7", content: null);
        await app.Http.PostAsync("orders/%7D", content: null); // A brace is invalid in a lock name.
        await app.Http.PostAsync("own", content: null);
        await app.Http.PostAsync("free", content: null);
        app.Locks.IsDown = true;
        await app.Http.PostAsync("orders/7", content: null);
        await app.Http.PostAsync("open/7", content: null);

        measured.TagsInOrder("redislocking.requests").ShouldBe(
            [
                "http.route=/orders/{id} redislocking.policy=default redislocking.result=granted",
                "http.route=/orders/{id} redislocking.policy=default redislocking.result=conflict",
                "http.route=/orders/{id} redislocking.policy=default redislocking.result=invalid",
                "http.route=/own redislocking.policy=own redislocking.result=granted",
                "http.route=/orders/{id} redislocking.policy=default redislocking.result=unavailable",
                "http.route=/open/{id} redislocking.policy=open redislocking.result=proceeded",
            ]);
        measured.TagsInOrder("redislocking.request.wait.duration").ShouldBe(
            measured.TagsInOrder("redislocking.requests").Where(tags => !tags.Contains("invalid", StringComparison.Ordinal)));
        measured.TagsInOrder("redislocking.request.hold.duration").ShouldBe(
            ["http.route=/orders/{id} redislocking.policy=default", "http.route=/own redislocking.policy=own"]);
    }

    [Fact]
    public async Task Request_that_is_canceled_while_waiting_is_counted_as_canceled()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/", () => "").RequireLock("a", new LockPolicy { Wait = Timeout.InfiniteTimeSpan }), onKestrel: true);
        using var measured = Measure(app.Services);
        await using var held = await app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
        using var disconnect = new CancellationTokenSource();
        var response = app.Http.GetAsync("", disconnect.Token);

        // The first attempt is the test's, and the second is the request's.
        await Eventually.BecomesTrueAsync(() => app.Locks.Attempts.Count == 2, "the request waited");

        await disconnect.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => response);
        await Eventually.BecomesTrueAsync(() => app.Logs.FromLibrary(LogLevel.Debug).Any(), "the cancellation was logged");

        measured.TagsInOrder("redislocking.requests").ShouldBe(["http.route=/ redislocking.policy=own redislocking.result=cancelled"]);
    }

    [Fact]
    public async Task Wait_and_hold_durations_are_recorded_in_seconds_from_the_time_provider()
    {
        var time = new ManualTime();
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/", () => time.Advance(TimeSpan.FromSeconds(3))).RequireLock("a"),
            services: services => services.AddSingleton<TimeProvider>(time));
        using var measured = Measure(app.Services);

        await app.Http.GetAsync("");

        measured.Values("redislocking.request.wait.duration", "http.route=/ redislocking.policy=default redislocking.result=granted").ShouldBe([0]);
        measured.Values("redislocking.request.hold.duration", "http.route=/ redislocking.policy=default").ShouldBe([3]);
    }

    private static Measurements Measure(IServiceProvider services) => new(services.GetRequiredService<IMeterFactory>(), "RedisLocking.AspNetCore");
}
