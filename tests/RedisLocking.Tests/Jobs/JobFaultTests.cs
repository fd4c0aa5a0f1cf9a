using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Jobs;

/// <summary>Tests jobs whose Redis calls are lost, duplicated, or delayed, or whose lock is lost without the holder detecting it.</summary>
[Tier.Redis]
public sealed class JobFaultTests : DedicatedRedisTestBase
{
    private const string LockKey = "locks:{report}";
    private const string RecordKey = "locks:{report}:job";

    private static readonly DateTimeOffset Monday = new(2024, 1, 1, 2, 0, 0, TimeSpan.Zero);

    private TcpProxy _network = null!;
    private RedisLockProvider _locks = null!;

    private IJobRecords Records => JobRecords.From(_locks);

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        _locks = Providers.Open(_network.Endpoint, options =>
        {
            options.OperationDeadline = TimeSpan.FromSeconds(8);
            options.Ttl = TimeSpan.FromMinutes(5);
        });
    }

    public override async ValueTask DisposeAsync()
    {
        _locks.Dispose();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Redis_rejects_the_completion_of_a_holder_that_has_not_detected_its_loss()
    {
        var call = _locks.Job("report").RunOnceAsync(Monday, (_, _) => Server.CliAsync("DEL", LockKey));

        (await Should.ThrowAsync<LockLostException>(call))
            .Message.ShouldBe("The lease of job 'report' was lost before its run for 2024-01-01 02:00:00Z was recorded as complete.");
        (await GetStatusAsync()).LastCompleted.ShouldBeNull();
    }

    [Fact]
    [Tier.System]
    public async Task Start_and_completion_whose_replies_are_lost_are_recorded_once()
    {
        var lease = await AcquireAsync();

        var cut = _network.CutAfterNextRequestContaining(RecordKey);
        var start = await Records.BeginAsync(lease, Monday, maxAttempts: 1, scheduler: null, CancellationToken.None).WithTestTimeout();
        start.Value.ShouldBe(new StartedAttempt(1));
        await cut.WithTestTimeout();
        cut = _network.CutAfterNextRequestContaining(RecordKey);
        (await Records.CompleteAsync(lease, Monday, CancellationToken.None).WithTestTimeout()).ShouldBeTrue();
        await cut.WithTestTimeout();

        // A duplicate completion must succeed even if the lease no longer holds the lock.
        await Server.CliAsync("DEL", LockKey);
        (await Records.CompleteAsync(lease, Monday, CancellationToken.None).WithTestTimeout()).ShouldBeTrue();
        (await GetStatusAsync()).Attempts.ShouldBe(1);
    }

    [Fact]
    public async Task Delayed_calls_change_nothing_after_the_lock_is_passed_within_the_process()
    {
        var mutex = _locks.Mutex("report");
        var first = await SeparateAsyncFlow.RunAsync(() => mutex.AcquireAsync(TimeSpan.Zero).AsTask());
        await Records.BeginAsync(JobLease.From(first), Monday, maxAttempts: 3, scheduler: null, CancellationToken.None);
        var waiting = mutex.AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();
        await first.ReleaseAsync();
        var previousLease = JobLease.From(first);
        var second = JobLease.From(await waiting.WithTestTimeout());

        // The suffix shows that the lock was passed within the process, so both leases share one lock entry.
        second.LeaseId.ShouldBe(previousLease.LeaseId + ".1");
        (await Records.BeginAsync(second, Monday, maxAttempts: 3, scheduler: null, CancellationToken.None)).Value.ShouldBe(new StartedAttempt(2));

        await Should.ThrowAsync<LockLostException>(
            () => Records.BeginAsync(previousLease, Monday, maxAttempts: 3, scheduler: null, CancellationToken.None).AsTask());
        (await Records.CompleteAsync(previousLease, Monday, CancellationToken.None)).ShouldBeFalse();
        await Records.CancelAsync(previousLease, attempt: 2, CancellationToken.None);

        (await GetStatusAsync()).Attempts.ShouldBe(2);
        (await Records.CompleteAsync(second, Monday, CancellationToken.None)).ShouldBeTrue();
        (await Records.CompleteAsync(previousLease, Monday, CancellationToken.None)).ShouldBeFalse();
    }

    [Fact]
    public async Task Duplicate_cancellation_reverts_only_one_attempt()
    {
        // The first attempt fails. The second is started directly, and then canceled twice.
        await Should.ThrowAsync<IOException>(() => _locks.Job("report").RunOnceAsync(Monday, (_, _) => throw new IOException()));
        var lease = await AcquireAsync();
        await Records.BeginAsync(lease, Monday, maxAttempts: 3, scheduler: null, CancellationToken.None);

        await Records.CancelAsync(lease, attempt: 2, CancellationToken.None);
        await Records.CancelAsync(lease, attempt: 2, CancellationToken.None);

        (await GetStatusAsync()).Attempts.ShouldBe(1);
    }

    [Fact]
    public async Task Completion_succeeds_when_a_failover_lost_the_start_record()
    {
        // The job deletes its own record, as if a failover had lost it during the run.
        (await _locks.Job("report").RunOnceAsync(Monday, (_, _) => Server.CliAsync("DEL", RecordKey)).WithTestTimeout()).ShouldBe(JobOutcome.Completed);

        var status = await GetStatusAsync();
        status.LastStarted.ShouldBe(Monday);
        status.LastCompleted.ShouldBe(Monday);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Job_survives_a_failed_read_and_a_failed_start_and_counts_one_attempt()
    {
        await Server.CliAsync("ACL", "SETUSER", "default", "-hmget");
        var call = _locks.Job("report", new() { MaxAttempts = 1 }).RunOnceAsync(Monday, (_, _) => Task.CompletedTask);
        await Eventually.BecomesTrueAsync(async () => call.IsCompleted || await CountRejectionsAsync() >= 3, "the read and two starts have failed");

        await Server.CliAsync("ACL", "SETUSER", "default", "+hmget");

        (await call.WithTestTimeout()).ShouldBe(JobOutcome.Completed);

        // Each entry of the ACL log starts with "count" and the number of rejections that it represents.
        async Task<long> CountRejectionsAsync() => (await Server.CliAsync("ACL", "LOG")).Items.Sum(entry => entry.Items[1].Number);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Completion_is_recorded_when_Redis_reaches_its_memory_limit_during_the_run() =>
        (await _locks.Job("report").RunOnceAsync(Monday, (_, _) => Server.CliAsync("CONFIG", "SET", "maxmemory", "1")).WithTestTimeout())
            .ShouldBe(JobOutcome.Completed);

    [Fact]
    [NotOnGarnet]
    public async Task Canceled_attempt_is_not_counted_when_Redis_reaches_its_memory_limit_during_the_run()
    {
        using var shutdown = new CancellationTokenSource();
        var run = _locks.Job("report").RunOnceAsync(
            Monday,
            async (_, cancellationToken) =>
            {
                await Server.CliAsync("CONFIG", "SET", "maxmemory", "1");
                await shutdown.CancelAsync();
                cancellationToken.ThrowIfCancellationRequested();
            },
            shutdown.Token);

        await Should.ThrowAsync<OperationCanceledException>(run.WithTestTimeout());

        (await Server.CliAsync("HGET", "locks:{report}:job", "attempts")).Text.ShouldBe("0");
    }

    [Fact]
    [Tier.System, CpuIntensive]
    public async Task Job_record_does_not_grow_with_the_number_of_runs_and_expires_after_400_days()
    {
        var job = _locks.Job("report");
        await job.RunOnceAsync(Monday, (_, _) => Task.CompletedTask).WithTestTimeout();
        var afterOne = await MeasureStoredDataAsync();

        for (var hour = 1; hour < 200; hour++)
            await job.RunOnceAsync(Monday.AddHours(hour), (_, _) => Task.CompletedTask).WithTestTimeout();

        (await MeasureStoredDataAsync()).ShouldBe(afterOne);
        TimeSpan.FromSeconds((await Server.CliAsync("TTL", RecordKey)).Number).ShouldBe(TimeSpan.FromDays(400), tolerance: TimeSpan.FromHours(1));

        async Task<(long Keys, int Characters)> MeasureStoredDataAsync()
        {
            var keys = await Server.CliAsync("KEYS", LockKey + "*");
            var fields = await Server.CliAsync("HGETALL", RecordKey);
            return (keys.Items.Count, fields.Texts.Sum(text => text!.Length));
        }
    }

    private async Task<JobLease> AcquireAsync() => JobLease.From(await _locks.Mutex("report").AcquireAsync(TimeSpan.Zero).WithTestTimeout());

    private Task<JobStatus> GetStatusAsync() => Records.ReadAsync("report", CancellationToken.None).WithTestTimeout();
}
