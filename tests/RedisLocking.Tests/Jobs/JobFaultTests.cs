using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Jobs;

/// <summary>Tests jobs whose Redis calls are lost, duplicated, or delayed, or whose lock is lost without the holder detecting it.</summary>
[Tier.Redis]
public sealed class JobFaultTests : DedicatedRedisTestBase
{
    private const string Lock = "locks:{report}", Record = "locks:{report}:job";

    private static readonly DateTimeOffset Monday = new(2024, 1, 1, 2, 0, 0, TimeSpan.Zero);

    private TcpProxy _network = null!;
    private RedisLockProvider _locks = null!;

    private IJobRecords Records => JobRecords.Of(_locks);

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _locks = Providers.Open(_network.Endpoint, options => (options.OperationDeadline, options.Ttl) = (TimeSpan.FromSeconds(8), TimeSpan.FromMinutes(5)));
    }

    public override async ValueTask DisposeAsync()
    {
        _locks.Dispose();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Redis_refuses_the_completion_of_a_holder_that_does_not_know_of_its_loss()
    {
        var call = _locks.Job("report").RunOnceAsync(Monday, (_, _) => Server.CliAsync("DEL", Lock));

        (await Should.ThrowAsync<LockLostException>(call))
            .Message.ShouldBe("The lease of job 'report' was lost before its run for 2024-01-01 02:00:00Z was recorded as complete.");
        (await StatusAsync()).LastCompleted.ShouldBeNull();
    }

    [Fact]
    [Tier.System]
    public async Task A_beginning_and_a_completion_that_lose_their_answers_count_once()
    {
        var lease = await AcquireAsync();

        var cut = _network.CutAfterNextRequestContaining(Record);
        (await Records.BeginAsync(lease, Monday, 1, scheduler: null, default).WithPatience()).ShouldBe(JobStart.Of(1));
        await cut.WithPatience();
        cut = _network.CutAfterNextRequestContaining(Record);
        (await Records.CompleteAsync(lease, Monday, default).WithPatience()).ShouldBeTrue();
        await cut.WithPatience();

        await Server.CliAsync("DEL", Lock);
        (await Records.CompleteAsync(lease, Monday, default).WithPatience()).ShouldBeTrue();
        (await StatusAsync()).Attempts.ShouldBe(1);
    }

    [Fact]
    public async Task Late_calls_change_nothing_after_the_lock_has_passed_on_inside_the_process()
    {
        var mutex = _locks.Mutex("report");
        var first = await OutsideOfTheFlow.RunAsync(() => mutex.AcquireAsync(TimeSpan.Zero).AsTask());
        await Records.BeginAsync(JobLease.Of(first), Monday, 3, scheduler: null, default);
        var waiting = mutex.AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();
        await first.ReleaseAsync();
        var late = JobLease.Of(first);
        var second = JobLease.Of(await waiting.WithPatience());
        second.LeaseId.ShouldBe(late.LeaseId + ".1");
        (await Records.BeginAsync(second, Monday, 3, scheduler: null, default)).ShouldBe(JobStart.Of(2));

        await Should.ThrowAsync<LockLostException>(() => Records.BeginAsync(late, Monday, 3, scheduler: null, default).AsTask());
        (await Records.CompleteAsync(late, Monday, default)).ShouldBeFalse();
        await Records.CancelAsync(late, 2, default);

        (await StatusAsync()).Attempts.ShouldBe(2);
        (await Records.CompleteAsync(second, Monday, default)).ShouldBeTrue();
        (await Records.CompleteAsync(late, Monday, default)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_repeated_cancellation_takes_back_one_attempt()
    {
        await Should.ThrowAsync<IOException>(() => _locks.Job("report").RunOnceAsync(Monday, (_, _) => throw new IOException()));
        var lease = await AcquireAsync();
        await Records.BeginAsync(lease, Monday, 3, scheduler: null, default);

        await Records.CancelAsync(lease, 2, default);
        await Records.CancelAsync(lease, 2, default);

        (await StatusAsync()).Attempts.ShouldBe(1);
    }

    [Fact]
    public async Task A_completion_does_not_need_the_beginning_that_a_failover_has_lost()
    {
        (await _locks.Job("report").RunOnceAsync(Monday, (_, _) => Server.CliAsync("DEL", Record)).WithPatience()).ShouldBe(JobOutcome.Completed);

        var status = await StatusAsync();
        (status.LastStarted, status.LastCompleted).ShouldBe((Monday, Monday));
    }

    [Fact]
    [NotOnGarnet]
    public async Task A_call_outlasts_a_failed_read_and_a_failed_beginning_and_counts_one_attempt()
    {
        await Server.CliAsync("ACL", "SETUSER", "default", "-hmget");
        var call = _locks.Job("report", new() { MaxAttempts = 1 }).RunOnceAsync(Monday, (_, _) => Task.CompletedTask);
        await Eventually.BecomesTrueAsync(async () => call.IsCompleted || await RefusalsAsync() >= 3, "the read and two starts have failed");

        await Server.CliAsync("ACL", "SETUSER", "default", "+hmget");

        (await call.WithPatience()).ShouldBe(JobOutcome.Completed);

        async Task<long> RefusalsAsync() => (await Server.CliAsync("ACL", "LOG")).Items.Sum(entry => entry.Items[1].Number);
    }

    [Fact]
    [NotOnGarnet]
    public async Task A_Redis_that_became_full_during_the_run_records_its_completion() =>
        (await _locks.Job("report").RunOnceAsync(Monday, (_, _) => Server.CliAsync("CONFIG", "SET", "maxmemory", "1")).WithPatience())
            .ShouldBe(JobOutcome.Completed);

    [Fact]
    public async Task What_a_job_stores_does_not_grow_with_its_runs_and_ends_after_400_days()
    {
        var job = _locks.Job("report");
        await job.RunOnceAsync(Monday, (_, _) => Task.CompletedTask).WithPatience();
        var afterOne = await StoredAsync();

        for (var hour = 1; hour < 200; hour++)
            await job.RunOnceAsync(Monday.AddHours(hour), (_, _) => Task.CompletedTask).WithPatience();

        (await StoredAsync()).ShouldBe(afterOne);
        TimeSpan.FromSeconds((await Server.CliAsync("TTL", Record)).Number).ShouldBe(TimeSpan.FromDays(400), tolerance: TimeSpan.FromHours(1));

        async Task<(long Keys, int Characters)> StoredAsync() =>
            ((await Server.CliAsync("KEYS", Lock + "*")).Items.Count, (await Server.CliAsync("HGETALL", Record)).Texts.Sum(text => text!.Length));
    }

    private async Task<JobLease> AcquireAsync() => JobLease.Of(await _locks.Mutex("report").AcquireAsync(TimeSpan.Zero).WithPatience());

    private Task<JobStatus> StatusAsync() => Records.ReadAsync("report", default).WithPatience();
}
