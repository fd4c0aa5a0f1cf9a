using System.Text.Json;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

/// <summary>Tests <c>redislock jobs</c>, <c>redislock retry</c> and <c>redislock trigger</c>.</summary>
public sealed class JobsTests
{
    private static readonly DateTimeOffset Monday = new(2024, 1, 1, 2, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Abandoned_job_is_listed_first_and_can_be_retried_with_Redis_and_with_the_service(bool usesService)
    {
        const string name = "z&/\u001B[2J";
        await using var redis = await RedisServer.StartAsync();
        await using var service = usesService ? await LockServer.StartAsync($"Redis:ConnectionString={redis.ConnectionString}") : null;
        Task<Redislock.Result> RunAsync(params string[] arguments) => service?.RunAsync(arguments) ?? Redislock.RunAsync(redis, arguments);
        var options = new RedisLockOptions { ConnectionString = redis.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) };
        await using var locks = new RedisLockProvider(options);
        var job = locks.Job(name, new() { MaxAttempts = 1, Scheduler = new("Shop") { Schedule = "@daily" } });
        await Should.ThrowAsync<IOException>(() => job.RunOnceAsync(Monday, (_, _) => throw new IOException("The disk is full.")));
        await locks.Job("a").RegisterAsync();

        (await RunAsync("jobs")).Output.ShouldBe("z&/\\u001B[2J\tabandoned\t@daily\t2024-01-01 02:00:00Z\t1\t\t\na\tnot-started\t\t\t0\t\t\n");
        (await RunAsync("retry", name)).ExitCode.ShouldBe(0);
        var listed = JsonElement.Parse((await RunAsync("jobs", "z&", "--json")).Output).EnumerateArray().ShouldHaveSingleItem();
        listed.EnumerateObject().Select(field => field.Name)
            .ShouldBe(["name", "state", "schedule", "lastStarted", "attempts", "lastSuccess", "holder", "overdue", "lastRequestedRun"]);
        listed.GetProperty("state").GetString().ShouldBe("retrying");
        (await job.RunOnceAsync(Monday, (_, _) => Task.CompletedTask)).ShouldBe(JobOutcome.Completed);

        var rejected = await RunAsync("retry", name);
        rejected.ExitCode.ShouldBe(1);
        rejected.Error.ShouldContain("already complete. For an extra run of an AddCronJob job, use 'redislock trigger'.");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Extra_run_is_requested_and_listed_with_Redis_and_with_the_service(bool usesService)
    {
        const string name = "night/report&?";
        await using var redis = await RedisServer.StartAsync();
        await using var service = usesService ? await LockServer.StartAsync($"Redis:ConnectionString={redis.ConnectionString}") : null;
        Task<Redislock.Result> RunAsync(params string[] arguments) => service?.RunAsync(arguments) ?? Redislock.RunAsync(redis, arguments);
        await using var locks = Connect(redis);
        await locks.Job(name, new() { Scheduler = new("Shop") { Schedule = "@daily" } }).RecordSchedulerAsync(Monday);
        (await RunAsync("trigger", name)).ExitCode.ShouldBe(0);
        await RequestedRunner.Create(locks, name, lease: null).RunAsync(TimeSpan.Zero, (_, _) => Task.CompletedTask, CancellationToken.None);

        var accepted = await RunAsync("trigger", name, "--json");
        var listed = await RunAsync("jobs", "--json");
        var rejected = await RunAsync("trigger", "unknown");

        JsonElement.Parse(accepted.Output).GetProperty("name").GetString().ShouldBe(name);
        JsonElement.Parse(listed.Output)[0].GetProperty("lastRequestedRun").GetProperty("state").GetString().ShouldBe("requested");
        (await locks.Job(name).GetStatusAsync()).RequestedRunCount.ShouldBe(1);
        rejected.ExitCode.ShouldBe(1);
        rejected.Error.ShouldContain("The job has no record.");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Overdue_job_is_listed_first_and_reported_without_changing_the_piped_columns(bool usesService)
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = usesService ? await LockServer.StartAsync($"Redis:ConnectionString={redis.ConnectionString}") : null;
        Task<Redislock.Result> RunAsync(params string[] arguments) => service?.RunAsync(arguments) ?? Redislock.RunAsync(redis, arguments);
        var options = new RedisLockOptions { ConnectionString = redis.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) };
        await using var locks = new RedisLockProvider(options);
        var daily = new JobOptions { Scheduler = new("Shop") { Schedule = "@daily (UTC)" } };
        await locks.Job("healthy", daily).RecordSchedulerAsync(DateTimeOffset.UtcNow);
        await locks.Job("manual").RegisterAsync();
        await locks.Job("stopped", daily).RecordSchedulerAsync(Monday);

        var piped = await RunAsync("jobs");
        var json = await RunAsync("jobs", "--json");

        piped.ExitCode.ShouldBe(0);
        piped.Output.ShouldStartWith("stopped\tnot-started\t@daily (UTC)\t\t0\t\t\n");
        piped.Error.ShouldBe("redislock: job 'stopped' is overdue: the start of an occurrence is not recorded.\n");
        JsonElement.Parse(json.Output).EnumerateArray().Select(job => job.GetProperty("overdue").GetRawText()).ShouldBe(["true", "false", "null"]);
        json.Error.ShouldBeEmpty();
    }

    [Fact]
    public async Task Job_with_a_Windows_time_zone_is_overdue_if_its_retry_never_starts()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var locks = Connect(redis);
        var job = locks.Job("report", new() { Scheduler = new("Shop") { Schedule = "0 3 * * * (W. Europe Standard Time)" } });
        await Should.ThrowAsync<IOException>(() => job.RunOnceAsync(Monday, (_, _) => throw new IOException("The disk is full.")));

        var listed = await Redislock.RunAsync(redis, "jobs");

        listed.Error.ShouldBe("redislock: job 'report' is overdue: its next attempt is not recorded.\n");
    }

    [Fact]
    public async Task Job_shows_its_hosted_schedule_until_the_documented_command_removes_it()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var locks = Connect(redis);
        var hosted = locks.Job("report", new() { Scheduler = new("Shop") { Schedule = "@daily" } });
        var external = locks.Job("report", new() { Scheduler = new("cron") { Schedule = "@hourly" } });
        await hosted.RecordSchedulerAsync(Monday.AddDays(-1));
        await external.RunOnceAsync(Monday, (_, _) => Task.CompletedTask);

        var before = await Redislock.RunAsync(redis, "jobs");
        await redis.CliAsync("HDEL", "locks:{report}:job", "scheduler", "scheduled");
        var after = await Redislock.RunAsync(redis, "jobs");

        before.Output.ShouldStartWith("report\tsucceeded\t@daily\t");
        after.Output.ShouldBe(before.Output.Replace("@daily", "@hourly"));
    }

    [Fact]
    public async Task Line_separators_and_direction_marks_are_escaped_in_schedules_and_owners()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var locks = Connect(redis);
        await locks.Job("report", new() { Scheduler = new("Shop") { Schedule = "daily\u202E\u2028" } }).RecordSchedulerAsync(Monday);
        await using var lease = await locks.Mutex("report", new LeaseOptions { Owner = "a\u202E\u2028b" }).AcquireAsync(TimeSpan.Zero);

        var listed = await Redislock.RunAsync(redis, "jobs");

        listed.Output.ShouldContain(@"daily\u202E\u2028");
        listed.Output.ShouldContain(@"a\u202E\u2028b");
    }

    private static RedisLockProvider Connect(RedisServer redis) =>
        new(new RedisLockOptions { ConnectionString = redis.ConnectionString, OperationDeadline = TestTimeouts.ServerCall });
}
