using Microsoft.Extensions.Logging;
using RedisLocking.Jobs;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Jobs;

/// <summary>
/// Tests job records that applications share, and that earlier versions have stored. Version 0.3.0 writes format 1, 0.4.0 to 0.7.0 write
/// format 2, 0.8.0 to 0.13.0 write format 3, 0.14.0 writes format 4, and 0.15.0 writes format 5.
/// </summary>
[Tier.Redis]
public sealed class JobRecordTests : DedicatedRedisTestBase
{
    private const string RecordKey = "locks:{report}:job";

    // A record stores an occurrence in Unix seconds: 1704074400 is Monday, and 1704160800 is Tuesday.
    private static readonly DateTimeOffset Monday = DateTimeOffset.FromUnixTimeSeconds(1704074400);
    private static readonly DateTimeOffset Tuesday = Monday.AddDays(1);
    private static readonly JobScheduler Shop = new("Shop");

    private readonly RecordedLog _log = new(LogLevel.Warning);
    private RedisLockProvider _locks = null!;

    private IDistributedJob Job => _locks.Job("report", new() { Scheduler = Shop });

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        var options = new RedisLockOptions { ConnectionString = Server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) };
        _locks = new RedisLockProvider(options, loggerFactory: _log);
        await _locks.UntilProbesCompleteAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        _locks.Dispose();
        _log.Dispose();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Version_1_record_is_read_completely_and_keeps_its_fields_in_version_6()
    {
        await Server.CliAsync("HMSET", RecordKey, "since", "1704000000123");
        await CompleteAsVersion1Async("1704074400");

        var status = await Job.GetStatusAsync().WithTestTimeout();
        var registered = DateTimeOffset.FromUnixTimeMilliseconds(1704000000123);
        status.ShouldBe(new JobStatus(status.Now, Monday, Attempts: 2, Monday, Monday.AddSeconds(1.5)) { Registered = registered });
        (await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.AlreadyCompleted);
        (await Job.RunOnceAsync(Tuesday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);

        (await Server.CliAsync("HMGET", RecordKey, "version", "started", "attempts", "completed", "since")).Texts.ShouldBe(
            ["6", "1704160800", "1", "1704160800", "1704000000123"]);
    }

    [Theory]
    [InlineData("2", null)]
    [InlineData("3", null)]
    [InlineData("4", null)]
    [InlineData("4", "Shop.Report, Shop")]
    public async Task Record_of_version_2_to_4_continues_after_a_cron_job_has_reserved_its_name(string version, string? jobType)
    {
        const string StoredScheduler = "Shop\nProduction\n0 2 * * * (UTC)";
        var scheduler = Shop with { Environment = "Production", Schedule = "0 2 * * * (UTC)", JobType = jobType };
        var storedOwner = jobType is null ? StoredScheduler : $"{StoredScheduler}\n{jobType}";
        await CompleteAsVersion1Async("1704074400");
        await Server.CliAsync(
            "HMSET", RecordKey, "version", version, "starter", StoredScheduler, "starts", "7", "scheduler", storedOwner, "scheduled", "1704000000000");
        var before = await Job.GetStatusAsync().WithTestTimeout();
        before.Scheduler.ShouldBe(scheduler);

        var reserving = scheduler with { JobType = "Shop.Report, Shop", ReservedAt = Monday.AddMilliseconds(250) };
        await _locks.Job("report", new() { Scheduler = reserving }).RecordSchedulerAsync(before.ScheduledSince!.Value).AsTask().WithTestTimeout();

        var after = await Job.GetStatusAsync().WithTestTimeout();
        after.ShouldBe(before with { Now = after.Now, Scheduler = reserving });
        (await Server.CliAsync("HMGET", RecordKey, "version", "scheduler")).Texts.ShouldBe(["6", $"{StoredScheduler}\nShop.Report, Shop\n1704074400250"]);
        (await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.AlreadyCompleted);
        (await Job.RunOnceAsync(Tuesday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);
    }

    [Fact]
    public async Task Attempt_after_a_rollback_is_not_attributed_to_the_last_scheduler()
    {
        await Job.RecordSchedulerAsync(Monday).AsTask().WithTestTimeout();
        await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout();

        await CompleteAsVersion1Async("1704160800");

        var status = await Job.GetStatusAsync().WithTestTimeout();
        status.LastCompleted.ShouldBe(Tuesday);
        status.StartedBy.ShouldBeNull();
        status.Scheduler.ShouldBe(Shop);
    }

    [Fact]
    public async Task Record_of_a_later_version_keeps_its_version_number_and_can_have_extra_lines()
    {
        await Server.CliAsync("HMSET", RecordKey, "version", "7", "scheduler", "Shop\n\n\n\n\nmore");

        await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout();

        (await Job.GetStatusAsync().WithTestTimeout()).Scheduler.ShouldBe(Shop);
        (await Server.CliAsync("HMGET", RecordKey, "version")).Texts.ShouldBe(["7"]);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Call_warns_when_another_application_started_the_occurrence_whether_or_not_it_waited()
    {
        var billing = _locks.Job("report", new() { Scheduler = new("Billing") });
        Task<JobOutcome> waiting = null!;
        await Job.RunOnceAsync(Monday, async (_, _) =>
        {
            var before = await Server.CountScriptsRunAsync();
            waiting = SeparateAsyncFlow.RunAsync(() => billing.RunOnceAsync(Monday, Succeed, CancellationToken.None));
            await Eventually.BecomesTrueAsync(async () => await Server.CountScriptsRunAsync() > before, "the other application has read the record");
        }).WithTestTimeout();

        (await waiting.WithTestTimeout()).ShouldBe(JobOutcome.AlreadyCompleted);

        // Billing gets a second warning, this time without waiting. Shop, which started the occurrence, gets none.
        await billing.RunOnceAsync(Monday, Succeed).WithTestTimeout();
        await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout();
        await _locks.DisposeAsync();

        _log.Count("has started a job of that name").ShouldBe(2);
        _log.Count("Job 'report' of 'Billing' does not run for 2024-01-01 02:00:00Z, because 'Shop' has started").ShouldBe(2);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Incomplete_record_of_an_older_version_is_listed_as_unknown_and_can_be_retried(int version)
    {
        await CompleteAsVersion1Async("1704074400");
        (await GetListedJobAsync()).State.ShouldBe(JobState.Succeeded);
        await BeginThirdAttemptAsync(version);

        var listed = await GetListedJobAsync();

        listed.State.ShouldBe(JobState.Unknown);
        listed.Schedule.ShouldBe(version == 1 ? null : "0 2 * * * (UTC)");
        listed.Status.LastSuccess.ShouldBe(Monday.AddSeconds(1.5));
        (await _locks.Administration.RetryJobAsync("report", Tuesday, attempts: 3)).ShouldBe(JobRetryOutcome.Accepted);
        (await Job.RunOnceAsync(Tuesday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);
    }

    [Fact]
    public async Task Attempt_of_an_older_process_has_an_unknown_limit_until_a_newer_process_gives_up()
    {
        await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout();
        await BeginThirdAttemptAsync(version: 1);
        (await GetListedJobAsync()).State.ShouldBe(JobState.Unknown);

        (await Job.RunOnceAsync(Tuesday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.GivenUp);

        (await GetListedJobAsync()).State.ShouldBe(JobState.Abandoned);
    }

    [Fact]
    public async Task Job_list_skips_a_key_of_another_type()
    {
        await Server.CliAsync("SET", "locks:{other}:job", "text");
        await Job.RegisterAsync();

        (await GetListedJobAsync()).State.ShouldBe(JobState.NotStarted);
    }

    private async Task<JobInfo> GetListedJobAsync() => (await _locks.Administration.ListJobsAsync()).Jobs.ShouldHaveSingleItem();

    // Writes the fields that begin.lua writes in that format version.
    private async Task BeginThirdAttemptAsync(int version)
    {
        await Server.CliAsync("HMSET", RecordKey, "started", "1704160800", "attempts", "3", "holder", "old/2", "token", "1704160800123456");
        if (version == 2)
            await Server.CliAsync("HMSET", RecordKey, "version", "2", "starter", "Shop\n\n0 2 * * * (UTC)", "starts", "1704160800123456");
    }

    private static Task Succeed(JobRun run, CancellationToken cancellationToken) => Task.CompletedTask;

    // Sends the command that complete.lua sends in version 0.3.0.
    private async Task CompleteAsVersion1Async(string occurrence) => await Server.CliAsync(
        "HMSET", RecordKey, "started", occurrence, "attempts", "2", "holder", "old/1", "token", "7", "completed", occurrence, "winner", "7", "success",
        "1704074401500");
}
