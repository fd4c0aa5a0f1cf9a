using Microsoft.Extensions.Logging;
using RedisLocking.Jobs;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Jobs;

/// <summary>Tests job records that are shared between applications, and with version 0.3.0 processes, which write format version 1.</summary>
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
    }

    public override async ValueTask DisposeAsync()
    {
        _locks.Dispose();
        _log.Dispose();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Version_1_record_is_read_completely_and_keeps_its_fields_in_version_2()
    {
        await Server.CliAsync("HMSET", RecordKey, "since", "1704000000123");
        await CompleteAsVersion1Async("1704074400");

        var status = await Job.GetStatusAsync().WithTestTimeout();
        var registered = DateTimeOffset.FromUnixTimeMilliseconds(1704000000123);
        status.ShouldBe(new JobStatus(status.Now, Monday, Attempts: 2, Monday, Monday.AddSeconds(1.5)) { Registered = registered });
        (await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.AlreadyCompleted);
        (await Job.RunOnceAsync(Tuesday, Succeed).WithTestTimeout()).ShouldBe(JobOutcome.Completed);

        (await Server.CliAsync("HMGET", RecordKey, "version", "started", "attempts", "completed", "since")).Texts.ShouldBe(
            ["2", "1704160800", "1", "1704160800", "1704000000123"]);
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
        await Server.CliAsync("HMSET", RecordKey, "version", "3", "scheduler", "Shop\n\n\nmore");

        await Job.RunOnceAsync(Monday, Succeed).WithTestTimeout();

        (await Job.GetStatusAsync().WithTestTimeout()).Scheduler.ShouldBe(Shop);
        (await Server.CliAsync("HMGET", RecordKey, "version")).Texts.ShouldBe(["3"]);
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

    private static Task Succeed(JobRun run, CancellationToken cancellationToken) => Task.CompletedTask;

    // Sends the command that complete.lua sends in version 0.3.0.
    private async Task CompleteAsVersion1Async(string occurrence) => await Server.CliAsync(
        "HMSET", RecordKey, "started", occurrence, "attempts", "2", "holder", "old/1", "token", "7", "completed", occurrence, "winner", "7", "success",
        "1704074401500");
}
