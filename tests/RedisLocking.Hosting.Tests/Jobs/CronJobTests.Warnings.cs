using Microsoft.Extensions.Hosting;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

public sealed partial class CronJobTests
{
    [Fact]
    public async Task Run_that_delays_the_schedule_logs_a_warning_each_time_its_duration_doubles()
    {
        await using var server = await StartRunAsync("1,4 * * * *", (_, cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken));

        // The run starts at 00:01. The warnings are due after 3 minutes, when it delays 00:04, and after 6 minutes.
        _time.Advance(2 * Minute);
        server.Log.Count("is delaying").ShouldBe(0);
        _time.Advance(9 * Minute);

        server.Log.Count("for 2030-01-01 00:01:00Z is still in progress after 00:03:00 and is delaying the occurrences at 2030-01-01 00:04:00Z").ShouldBe(1);
        server.Log.Count("is delaying").ShouldBe(2);
    }

    [Fact]
    public async Task Interrupted_run_that_starts_late_under_Skip_logs_a_warning()
    {
        // A failed run leaves the 00:00 occurrence incomplete, and the next instance starts at 00:10.
        await Should.ThrowAsync<IOException>(() => _locks.Job("report").RunOnceAsync(Midnight, (_, _) => throw new IOException()));
        _time.Advance(9.5 * Minute);

        await using var server = await CronServer.StartAsync(_locks, _time, "@hourly", Succeed, options => options.MissedRuns = MissedRuns.Skip);

        await WaitUntilNextDueAsync(60, server);
        server.Log.Count("is starting 00:10:00 late").ShouldBe(1);
    }

    /// <summary>Returns an instance whose run for 00:01 has started.</summary>
    private async Task<CronServer> StartRunAsync(string cron, Func<JobRun, CancellationToken, Task> work, Action<HostApplicationBuilder>? build = null)
    {
        var server = await CronServer.StartAsync(
            _locks, _time, cron, (run, cancellationToken) => Task.WhenAll(Succeed(run, cancellationToken), work(run, cancellationToken)), build: build);
        await _time.UntilArmedAsync();
        _time.Advance(TimeUntilFirstMinute);
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the job runs");
        return server;
    }
}
