using System.Collections.Concurrent;
using System.Globalization;
using RedisLocking.Jobs;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>Cron jobs on several hosts, on a clock that the tests move. It begins at 00:00:30.</summary>
public sealed class CronJobTests : IDisposable
{
    private const string EachMinute = "* * * * *";

    private static readonly DateTimeOffset Midnight = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ManualTime _time = new(Midnight.AddSeconds(30));
    private readonly TestLocks _locks;
    private readonly ConcurrentQueue<string> _runs = new();

    public CronJobTests() => _locks = new TestLocks(_time);

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Of_three_servers_one_runs_each_occurrence_and_all_report_the_last_success()
    {
        await using CronServer a = await StartAsync(), b = await StartAsync(), c = await StartAsync();
        await _time.UntilArmedAsync(3);
        a.ReadMetrics().ShouldBe(["RedisLocking redislocking.job.last_success s [redislocking.job.name, report] 0"]);

        for (var minute = 1; minute <= 3; minute++)
        {
            _time.Advance(Minute);
            await UntilDueAsync(minute + 1, a, b, c);
        }

        _runs.ShouldBe(["00:01 #1", "00:02 #1", "00:03 #1"]);
        var success = (await _locks.Job("report").GetStatusAsync()).LastSuccess.ShouldNotBeNull().ToUnixTimeSeconds();
        foreach (var server in new[] { a, b, c })
            server.ReadMetrics().ShouldBe([$"RedisLocking redislocking.job.last_success s [redislocking.job.name, report] {success}"]);
    }

    [Fact]
    public async Task The_schedule_follows_the_clock_of_the_store()
    {
        var ownClock = new ManualTime(Midnight.AddYears(1));

        await using var server = await CronServer.StartAsync(_locks, ownClock, EachMinute, Succeed);

        await UntilDueAsync(1, server);
        _runs.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_failing_job_is_tried_again_after_the_delay_and_then_given_up_until_its_next_occurrence()
    {
        await using var server = await StartAsync((run, _) => throw new IOException(Record(run)));
        await _time.UntilArmedAsync();

        _time.Advance(TimeSpan.FromSeconds(30));
        for (var attempt = 1; attempt <= 2; attempt++)
        {
            await Eventually.BecomesTrueAsync(() => server.Log.Count($"in attempt {attempt} of 3") == 1, "the failure is logged");
            await _time.UntilArmedAsync();
            _locks.Held.ShouldBe(["report"]);
            _runs.Count.ShouldBe(attempt);
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        await UntilDueAsync(2, server);
        _runs.ShouldBe(["00:01 #1", "00:01 #2", "00:01 #3"]);
        server.Log.Count("Job 'report' is given up for 2030-01-01 00:01:00Z, because 3 attempts failed").ShouldBe(1);
    }

    [Fact]
    public async Task A_server_that_stops_leaves_its_run_to_the_next_one_without_using_up_an_attempt()
    {
        await using var old = await StartAsync((run, cancellationToken) => Task.WhenAll(Succeed(run, cancellationToken), Task.Delay(Timeout.Infinite, cancellationToken)));
        await _time.UntilArmedAsync();
        _time.Advance(TimeSpan.FromSeconds(30));
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the job runs");
        await using var deployed = await StartAsync();

        await old.StopAsync();

        await UntilDueAsync(2, deployed);
        _runs.ShouldBe(["00:01 #1", "00:01 #1"]);
        old.Log.Count("failed").ShouldBe(0);
    }

    [Fact]
    public async Task An_occurrence_during_an_outage_runs_afterwards_even_if_it_is_the_first()
    {
        var outage = _locks.Fail("report");
        await using var server = await StartAsync();
        await _time.UntilArmedAsync();
        _time.Advance(TimeSpan.FromSeconds(35));
        await _time.UntilArmedAsync();
        server.Log.Count("cannot run job 'report' now").ShouldBeGreaterThan(0);

        outage.Dispose();
        _time.Advance(TimeSpan.FromSeconds(30));

        await UntilDueAsync(2, server);
        _runs.ShouldBe(["00:01 #1"]);
    }

    [Fact]
    public async Task An_outage_at_the_end_of_a_run_does_not_repeat_the_work()
    {
        IDisposable? outage = null;
        await using var server = await StartAsync((run, cancellationToken) =>
        {
            outage = _locks.Fail("report");
            return Succeed(run, cancellationToken);
        });
        await _time.UntilArmedAsync();
        _time.Advance(TimeSpan.FromSeconds(30));
        await Eventually.BecomesTrueAsync(() => _locks.History.Any(one => one.Kind == LockEventKind.Unavailable), "the completion has failed");
        await _time.UntilArmedAsync();

        outage!.Dispose();
        _time.Advance(TimeSpan.FromSeconds(1));

        await UntilDueAsync(2, server);
        _runs.ShouldBe(["00:01 #1"]);
    }

    [Theory]
    [InlineData(MissedRuns.RunLatest, "00:30 #1")]
    [InlineData(MissedRuns.RunAll, "00:10 #1", "00:20 #1", "00:30 #1")]
    [InlineData(MissedRuns.Skip)]
    public async Task The_rule_decides_about_the_occurrences_for_which_no_server_ran(MissedRuns rule, params string[] expected)
    {
        await _locks.Job("report").RunOnceAsync(Midnight, (_, _) => Task.CompletedTask);
        _time.Advance(35 * Minute);

        await using var server = await CronServer.StartAsync(_locks, _time, "*/10 * * * *", Succeed, options => options.MissedRuns = rule);

        await UntilDueAsync(40, server);
        _runs.ShouldBe(expected);
        server.Log.Count("skips its missed occurrences from 2030-01-01 00:10:00Z").ShouldBe(rule == MissedRuns.RunAll ? 0 : 1);
    }

    [Theory]
    [InlineData(MissedRuns.RunLatest, "00:01 #1", "00:03 #1")]
    [InlineData(MissedRuns.RunAll, "00:01 #1", "00:02 #1", "00:03 #1")]
    [InlineData(MissedRuns.Skip, "00:01 #1")]
    public async Task The_rule_decides_about_the_occurrences_during_a_long_run(MissedRuns rule, params string[] expected)
    {
        var end = new TaskCompletionSource();
        Task Work(JobRun run, CancellationToken cancellationToken) => Task.WhenAll(Succeed(run, cancellationToken), end.Task);
        await using var a = await CronServer.StartAsync(_locks, _time, EachMinute, Work, options => options.MissedRuns = rule);
        await _time.UntilArmedAsync();
        _time.Advance(TimeSpan.FromSeconds(30));
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the job runs");
        _time.Advance(2.25 * Minute);
        await using var b = await CronServer.StartAsync(_locks, _time, EachMinute, Work, options => options.MissedRuns = rule);

        end.SetResult();

        await UntilDueAsync(4, a, b);
        _runs.ShouldBe(expected);
    }

    private Task<CronServer> StartAsync(Func<JobRun, CancellationToken, Task>? work = null) => CronServer.StartAsync(_locks, _time, EachMinute, work ?? Succeed);

    private Task Succeed(JobRun run, CancellationToken cancellationToken) => Task.FromResult(Record(run));

    private string Record(JobRun run)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{run.Occurrence:HH:mm} #{run.Attempt}");
        _runs.Enqueue(text);
        return text;
    }

    /// <summary>Returns when the servers sleep until this minute.</summary>
    private async Task UntilDueAsync(int minute, params CronServer[] servers)
    {
        var due = string.Create(CultureInfo.InvariantCulture, $"next due at {Midnight.AddMinutes(minute):u}");
        await Eventually.BecomesTrueAsync(() => servers.All(server => server.Log.Count(due) == 1), $"all servers say '{due}'");
        if (servers.Length > 1)
            await _time.UntilArmedAsync(servers.Length);
    }
}
