using System.Collections.Concurrent;
using System.Globalization;
using RedisLocking.Jobs;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>Tests cron jobs on multiple hosts with a fake clock, which starts at 00:00:30.</summary>
[Tier.Unit]
public sealed partial class CronJobTests : IDisposable
{
    private const string EachMinute = "* * * * *";

    private static readonly DateTimeOffset Midnight = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan TimeUntilFirstMinute = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new(Midnight.AddSeconds(30));
    private readonly TestLocks _locks;

    // The started runs, each as its occurrence and its attempt number, such as "00:01 #1".
    private readonly ConcurrentQueue<string> _runs = new();

    public CronJobTests() => _locks = new TestLocks(_time);

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task One_of_three_instances_runs_each_occurrence_and_all_report_the_last_success()
    {
        await using var a = await StartAsync();
        await using var b = await StartAsync();
        await using var c = await StartAsync();
        await _time.UntilArmedAsync(3);
        a.ReadMetrics().ShouldBe(["RedisLocking redislocking.job.last_success s [redislocking.job.name, report] 0"]);

        for (var minute = 1; minute <= 3; minute++)
        {
            _time.Advance(Minute);
            await WaitUntilNextDueAsync(minute + 1, a, b, c);
        }

        _runs.ShouldBe(["00:01 #1", "00:02 #1", "00:03 #1"]);
        var lastSuccessUnixTime = (await _locks.Job("report").GetStatusAsync()).LastSuccess.ShouldNotBeNull().ToUnixTimeSeconds();
        foreach (var server in new[] { a, b, c })
            server.ReadMetrics().ShouldBe([$"RedisLocking redislocking.job.last_success s [redislocking.job.name, report] {lastSuccessUnixTime}"]);
    }

    [Fact]
    public async Task Cron_schedule_follows_the_clock_of_the_store()
    {
        var instanceClock = new ManualTime(Midnight.AddYears(1));

        await using var server = await CronServer.StartAsync(_locks, instanceClock, EachMinute, Succeed);

        await WaitUntilNextDueAsync(1, server);
        _runs.ShouldBeEmpty();
    }

    [Fact]
    public async Task Missed_first_occurrence_runs_after_a_restart()
    {
        await using (var deployed = await StartAsync())
            await WaitUntilNextDueAsync(1, deployed);
        _time.Advance(Minute);

        await using var restarted = await StartAsync();

        await WaitUntilNextDueAsync(2, restarted);
        _runs.ShouldBe(["00:01 #1"]);
    }

    [Theory]
    [InlineData(MissedRuns.RunLatest, "00:30 #1")]
    [InlineData(MissedRuns.RunAll, "00:10 #1", "00:20 #1", "00:30 #1")]
    [InlineData(MissedRuns.Skip)]
    public async Task MissedRuns_determines_which_occurrences_run_after_downtime(MissedRuns rule, params string[] expected)
    {
        // The 00:00 occurrence completes, and then no instance is up until 00:35:30.
        await _locks.Job("report").RunOnceAsync(Midnight, (_, _) => Task.CompletedTask);
        _time.Advance(35 * Minute);

        await using var server = await CronServer.StartAsync(_locks, _time, "*/10 * * * *", Succeed, options => options.MissedRuns = rule);

        await WaitUntilNextDueAsync(40, server);
        _runs.ShouldBe(expected);
        server.Log.Count("skips its missed occurrences from 2030-01-01 00:10:00Z").ShouldBe(rule == MissedRuns.RunAll ? 0 : 1);
    }

    [Theory]
    [InlineData(MissedRuns.RunLatest, "00:01 #1", "00:03 #1")]
    [InlineData(MissedRuns.RunAll, "00:01 #1", "00:02 #1", "00:03 #1")]
    [InlineData(MissedRuns.Skip, "00:01 #1")]
    public async Task MissedRuns_determines_which_occurrences_run_after_a_long_run(MissedRuns rule, params string[] expected)
    {
        var workMayComplete = new TaskCompletionSource();
        Task Work(JobRun run, CancellationToken cancellationToken) => Task.WhenAll(Succeed(run, cancellationToken), workMayComplete.Task);
        await using var running = await CronServer.StartAsync(_locks, _time, EachMinute, Work, options => options.MissedRuns = rule);
        await _time.UntilArmedAsync();
        _time.Advance(TimeUntilFirstMinute);
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the job runs");

        // The 00:01 run is still in progress when the 00:02 and 00:03 occurrences become due.
        _time.Advance(2.25 * Minute);
        await using var joining = await CronServer.StartAsync(_locks, _time, EachMinute, Work, options => options.MissedRuns = rule);

        workMayComplete.SetResult();

        await WaitUntilNextDueAsync(4, running, joining);
        _runs.ShouldBe(expected);
    }

    private Task<CronServer> StartAsync(Func<JobRun, CancellationToken, Task>? work = null) =>
        CronServer.StartAsync(_locks, _time, EachMinute, work ?? Succeed);

    private Task Succeed(JobRun run, CancellationToken cancellationToken) => Task.FromResult(Record(run));

    private string Record(JobRun run)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{run.Occurrence:HH:mm} #{run.Attempt}");
        _runs.Enqueue(text);
        return text;
    }

    /// <summary>Waits until all instances are sleeping until the specified minute.</summary>
    private async Task WaitUntilNextDueAsync(int minute, params CronServer[] servers)
    {
        var due = string.Create(CultureInfo.InvariantCulture, $"next due at {Midnight.AddMinutes(minute):u}");
        await Eventually.BecomesTrueAsync(() => servers.All(server => server.Log.Count(due) == 1), $"all instances have logged '{due}'");
        if (servers.Length > 1)
            await _time.UntilArmedAsync(servers.Length);
    }
}
