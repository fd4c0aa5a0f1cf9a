using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.Core.Logging;
using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Diagnostics;

[Tier.Unit]
public sealed class OutageLoggingTests
{
    private const int RepeatedEventId = 90;
    private const int StoppedEventId = 91;

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData("locked", HttpStatusCode.ServiceUnavailable, 2)]
    [InlineData("proceeds", HttpStatusCode.OK, 3)]
    [InlineData("idempotent", HttpStatusCode.ServiceUnavailable, 2)]
    [InlineData("manual", HttpStatusCode.ServiceUnavailable, 33)]
    [InlineData("versioned", HttpStatusCode.ServiceUnavailable, 50)]
    public async Task Ten_times_as_many_requests_during_an_outage_cause_no_more_log_entries(string route, HttpStatusCode status, int eventId)
    {
        foreach (var count in (int[])[10, 100])
        {
            await using var app = await StartDuringOutageAsync();

            await SendAsync(app, route, count, status);
            _time.Advance(OutageLog.Interval * 2);

            // All categories are included, because ASP.NET Core must not log the exceptions either.
            app.Logs.Lines.Where(line => line.Level >= LogLevel.Warning).Select(line => line.Id).ShouldBe([eventId, RepeatedEventId]);
            app.Logs.FromLibrary(LogLevel.Information).Single(line => line.Id == StoppedEventId).Text.ShouldContain($"after {count} occurrences");
        }
    }

    [Fact]
    public async Task Metrics_count_every_request_during_an_outage()
    {
        await using var app = await StartDuringOutageAsync();
        using var requests = new MetricCollector<long>(app.Services.GetRequiredService<IMeterFactory>(), "RedisLocking.AspNetCore", "redislocking.requests");

        await SendAsync(app, "locked", count: 100, HttpStatusCode.ServiceUnavailable);

        requests.GetMeasurementSnapshot().Sum(measurement => measurement.Value).ShouldBe(100);
    }

    private static async Task SendAsync(TestApp app, string route, int count, HttpStatusCode expected)
    {
        for (var id = 0; id < count; id++)
        {
            using var response = await app.Http.PostAsync($"{route}/{id}", [$"key-{id}"]);
            response.StatusCode.ShouldBe(expected);
        }
    }

    private async Task<TestApp> StartDuringOutageAsync()
    {
        var started = await TestApp.StartBareAsync(
            app =>
            {
                app.UseExceptionHandler();
                app.MapPost("/locked/{id}", (int id) => id).RequireLock("order:{id}");
                app.MapPost("/proceeds/{id}", (int id) => id).RequireLock("order:{id}", new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });
                app.MapPost("/idempotent/{id}", [Idempotent] (int id) => id);
                app.MapPost("/manual/{id}", string (string id) => throw new LockUnavailableException(id, $"Lock '{id}' is unavailable."));
                app.MapPost("/versioned/{id}", string (string id) => throw new StoreUnavailableException(id, "timeout", mayHaveHappened: false));
            },
            services => services.AddRedisLocksWithTestProvider().AddVersionedStoreExceptionHandler().AddSingleton<TimeProvider>(_time));
        started.Locks.IsDown = true;
        started.Logs.Lines.Clear();
        return started;
    }
}
