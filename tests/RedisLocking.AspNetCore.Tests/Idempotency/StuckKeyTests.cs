using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Verifies that an operator can find the lock of an idempotent request whose handler hangs.</summary>
[Tier.Unit]
public sealed class StuckKeyTests
{
    private const string Key = "secret-key";

    private static readonly TimeSpan Threshold = TimeSpan.FromSeconds(StuckKeyDetector.MinSeconds);

    private readonly ManualTime _time = new(DateTimeOffset.UnixEpoch);
    private readonly StuckKeyDetector _detector = new();

    public static TheoryData<string, string> Labels => new()
    {
        { "/orders/{id:int?}", "/orders/{id:int?}" },
        { "", "/" },
        { new string('a', 127) + "\U0001F600", new string('a', 127) + "?" },
    };

    [Fact]
    public async Task Rejections_and_one_warning_identify_the_route_and_lock_but_not_the_key()
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/payments", [Idempotent(WaitMilliseconds = 0)] (CancellationToken aborted) =>
            {
                started.SetResult();
                return Task.Delay(Timeout.InfiniteTimeSpan, aborted);
            }),
            services: services => services.AddSingleton<TimeProvider>(_time));
        var first = PostAsync();
        await started.Task;
        var lockName = app.Locks.Acquired.Single();

        await PostAsync();
        await PostAsync(body: "[]");
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();

        _time.Advance(Threshold);
        await PostAsync();
        await PostAsync();
        var warning = app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem();
        warning.Id.ShouldBe(LogEventIds.IdempotencyKeyStuck);
        warning.Text.ShouldMatch($"/payments .*'{lockName}'");

        app.Locks.Lose(lockName);
        (await first).ShouldBe(StatusCodes.Status503ServiceUnavailable);

        int[] statuses = [409, 422, 409, 409, 503];
        var rejections = app.Logs.FromLibrary(LogLevel.Debug).Where(entry => entry.Id == LogEventIds.IdempotentRequestRejected).ToList();
        rejections.Count.ShouldBe(statuses.Length);
        foreach (var (rejection, status) in rejections.Zip(statuses))
            rejection.Text.ShouldMatch($"/payments .* {status}.*'{lockName}'");
        app.Logs.Lines.ShouldNotContain(line => line.Text.Contains(Key, StringComparison.Ordinal));

        Task<int> PostAsync(string body = "{}") => app.Http.PostAsync("payments", [Key], body).GetStatusAsync();
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 0)]
    [InlineData(3, 1)]
    [InlineData(5, 1)]
    public async Task Slow_request_is_reported_once_after_disconnecting_duplicates_have_waited_for_30_seconds(int duplicateCount, int warningCount)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var work = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/payments", [Idempotent] () =>
            {
                started.SetResult();
                return work.Task;
            }),
            services: services => services.AddSingleton<TimeProvider>(_time));
        var server = (TestServer)app.Services.GetRequiredService<IServer>();
        var first = PostAsync(CancellationToken.None);
        await started.Task;
        _time.Advance(TimeSpan.FromHours(1));

        for (var count = 1; count <= duplicateCount; count++)
        {
            using var clientTimeout = new CancellationTokenSource();
            var duplicate = PostAsync(clientTimeout.Token);
            await Eventually.BecomesTrueAsync(() => app.Locks.Attempts.Count > count, "the duplicate waits");
            _time.Advance(TimeSpan.FromSeconds(10));
            await clientTimeout.CancelAsync();
            (await duplicate).Response.StatusCode.ShouldBe(StatusCodes.Status499ClientClosedRequest);
        }

        work.SetResult();
        (await first).Response.StatusCode.ShouldBe(StatusCodes.Status200OK);
        app.Logs.FromLibrary(LogLevel.Warning).Select(entry => entry.Id).ShouldBe(Enumerable.Repeat(LogEventIds.IdempotencyKeyStuck, warningCount));

        // Unlike a canceled HttpClient call, this completes only after the server has handled the disconnect.
        Task<HttpContext> PostAsync(CancellationToken aborted) => server.SendAsync(
            context =>
            {
                context.Request.Method = HttpMethods.Post;
                context.Request.Path = "/payments";
                context.Request.Headers[KeyHeader.Name] = Key;
                context.RequestAborted = aborted;
            },
            CancellationToken.None);
    }

    [Fact]
    public void Waits_of_different_lengths_are_measured_from_the_start_of_the_first()
    {
        RecordConflict(holder: 1, TimeSpan.FromSeconds(1)).ShouldBeFalse();
        _time.Advance(TimeSpan.FromSeconds(28));
        RecordConflict(holder: 1, TimeSpan.FromSeconds(28)).ShouldBeFalse();
        _time.Advance(TimeSpan.FromSeconds(1));
        RecordConflict(holder: 1, TimeSpan.Zero).ShouldBeTrue();
    }

    [Theory]
    [MemberData(nameof(Labels))]
    public async Task Idempotency_lock_has_the_route_as_its_owner_label(string route, string label)
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost(route, [Idempotent] () => "ran"));

        await app.Http.PostAsync(route.Split('{')[0], [Key]).ReadTextAsync();

        app.Locks.Attempts.ShouldHaveSingleItem().Options!.Owner.ShouldBe(label);
    }

    [Fact]
    public void Key_is_reported_once_as_soon_as_a_long_wait_times_out()
    {
        RecordConflict(holder: 1, Threshold).ShouldBeTrue();
        RecordConflict(holder: 1, Threshold).ShouldBeFalse();
    }

    [Fact]
    public void Short_conflicts_with_different_attempts_of_a_key_are_not_reported()
    {
        RecordConflict(holder: 1, TimeSpan.FromSeconds(1)).ShouldBeFalse();
        _time.Advance(Threshold);
        RecordConflict(holder: 2, TimeSpan.FromSeconds(1)).ShouldBeFalse();
    }

    [Fact]
    public void Warnings_above_the_limit_are_postponed_to_the_next_minute()
    {
        var holders = Enumerable.Range(1, StuckKeyDetector.MaxWarningsPerMinute + 3).ToList();

        holders.Count(holder => RecordConflict(holder, Threshold)).ShouldBe(StuckKeyDetector.MaxWarningsPerMinute);
        _time.Advance(TimeSpan.FromMinutes(1));
        holders.Count(holder => RecordConflict(holder, Threshold)).ShouldBe(3);
    }

    [Fact]
    public void Oldest_conflict_is_removed_when_the_detector_is_full()
    {
        for (var holder = 1; holder <= StuckKeyDetector.MaxRequests + 1; holder++)
            RecordConflict(holder, TimeSpan.Zero);
        _time.Advance(Threshold);

        RecordConflict(holder: 2, TimeSpan.Zero).ShouldBeTrue();
        RecordConflict(holder: 1, TimeSpan.Zero).ShouldBeFalse();
    }

    private bool RecordConflict(long holder, TimeSpan waited) => _detector.RecordConflict("key", new FencingToken(holder), waited, _time.GetUtcNow());
}
