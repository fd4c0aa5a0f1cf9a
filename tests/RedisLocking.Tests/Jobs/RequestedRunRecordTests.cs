using System.Globalization;
using RedisLocking.Core.Locks.Jobs;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Jobs;

/// <summary>Tests the record of a requested run with duplicate calls, a full Redis, and a process of version 0.15.0.</summary>
[Tier.Redis]
public sealed class RequestedRunRecordTests : DedicatedRedisTestBase
{
    private const string LockKey = "locks:{report}";
    private const string RecordKey = "locks:{report}:job";
    private const string StoredScheduler = "Shop\nProduction\n0 2 * * * (UTC)";
    private const string Lifetime = "34560000000";

    private RedisLockProvider _locks = null!;

    private IJobRecords Records => JobRecords.From(_locks);

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _locks = Providers.Open(Server.ConnectionString, options => options.Ttl = TimeSpan.FromMinutes(5));

        // Each test starts with a request for a job that version 0.15.0 has recorded.
        await RunVersion5Async(Version5JobScripts.Read, Lifetime);
        await RunVersion5Async(Version5JobScripts.Schedule, StoredScheduler, "1704000000000", Lifetime);
        (await _locks.Administration.RequestJobRunAsync("report")).ShouldBe(JobRunRequestOutcome.Accepted);
    }

    public override async ValueTask DisposeAsync()
    {
        _locks.Dispose();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Version_5_process_ignores_a_request_keeps_its_schedule_and_leaves_the_request_intact()
    {
        var requested = (await GetStatusAsync()).LastRequestedRun;

        await CompleteAsVersion5Async("1704074400");
        await RunVersion5Async(Version5JobScripts.Schedule, StoredScheduler, "1704000000000", Lifetime);

        (await GetStatusAsync()).LastRequestedRun.ShouldBe(requested);
        (await Server.CliAsync("HGET", RecordKey, "version")).Text.ShouldBe("6");
        var seenBefore = await ReadAsVersion5Async();
        (await RunRequestedAsync(() => Task.CompletedTask)).ShouldNotBeNull();
        (await ReadAsVersion5Async()).ShouldBe(seenBefore);
        await CompleteAsVersion5Async("1704160800");
        var status = await GetStatusAsync();
        status.LastCompleted.ShouldBe(DateTimeOffset.FromUnixTimeSeconds(1704160800));
        status.LastRequestedRun.ShouldNotBeNull().State.ShouldBe(RequestedRunState.Succeeded);
    }

    [Fact]
    public async Task Request_expires_after_an_hour_and_then_never_starts()
    {
        var requestedAt = (await GetStatusAsync()).LastRequestedRun.ShouldNotBeNull().RequestedAt;
        (await Server.CliAsync("HGET", RecordKey, "run_expires")).Text.ShouldBe(Format(requestedAt.AddHours(1).ToUnixTimeMilliseconds()));

        await Server.CliAsync("HMSET", RecordKey, "run_expires", Format(requestedAt.ToUnixTimeMilliseconds()));

        (await GetStatusAsync()).LastRequestedRun.ShouldBe(new RequestedRun(RequestedRunState.Expired, requestedAt, StartedAt: null, FinishedAt: null));
        (await RunRequestedAsync(() => Task.CompletedTask)).ShouldBeNull();
        (await _locks.Administration.RequestJobRunAsync("report", requestedRunCount: 0)).ShouldBe(JobRunRequestOutcome.Accepted);
    }

    [Fact]
    public async Task Duplicate_start_and_finish_are_recorded_once_and_do_not_consume_the_next_request()
    {
        await using var held = await _locks.Mutex("report").AcquireAsync(TimeSpan.Zero);
        var lease = JobLease.From(held);

        var requestedAt = (await Records.StartRequestedRunAsync(lease, CancellationToken.None)).ShouldNotBeNull();
        (await Records.StartRequestedRunAsync(lease, CancellationToken.None)).ShouldBe(requestedAt);
        (await Records.FinishRequestedRunAsync(lease, RequestedRunState.Failed, CancellationToken.None)).ShouldBeTrue();
        (await Records.FinishRequestedRunAsync(lease, RequestedRunState.Failed, CancellationToken.None)).ShouldBeTrue();
        await _locks.Administration.RequestJobRunAsync("report");
        (await Records.StartRequestedRunAsync(lease, CancellationToken.None)).ShouldBeNull();
        (await Records.FinishRequestedRunAsync(lease, RequestedRunState.Failed, CancellationToken.None)).ShouldBeFalse();

        var status = await GetStatusAsync();
        status.RequestedRunCount.ShouldBe(1);
        status.LastRequestedRun.ShouldNotBeNull().State.ShouldBe(RequestedRunState.Requested);
    }

    [Fact]
    public async Task Requested_run_whose_holder_has_not_detected_its_loss_is_not_recorded_as_succeeded()
    {
        await Should.ThrowAsync<LockLostException>(RunRequestedAsync(() => Server.CliAsync("DEL", LockKey)));

        (await GetStatusAsync()).LastRequestedRun.ShouldNotBeNull().State.ShouldBe(RequestedRunState.Interrupted);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Result_of_a_requested_run_is_recorded_when_Redis_reaches_its_memory_limit_during_the_run()
    {
        await RunRequestedAsync(() => Server.CliAsync("CONFIG", "SET", "maxmemory", "1"));

        (await Server.CliAsync("HGET", RecordKey, "run_state")).Text.ShouldBe("succeeded");
    }

    private static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);

    private Task<JobStatus> GetStatusAsync() => Records.ReadAsync("report", CancellationToken.None).WithTestTimeout();

    private Task<JobRun?> RunRequestedAsync(Func<Task> work) =>
        RequestedRunner.Create(_locks, "report", lease: null).RunAsync(TimeSpan.Zero, (_, _) => work(), CancellationToken.None).WithTestTimeout();

    private Task<RedisReply> RunVersion5Async(string script, params string[] arguments) =>
        Server.CliAsync(["EVAL", script, "2", RecordKey, LockKey, .. arguments]);

    // The last field is the clock.
    private async Task<string?[]> ReadAsVersion5Async() => [.. (await RunVersion5Async(Version5JobScripts.Read)).Texts.SkipLast(1)];

    private async Task CompleteAsVersion5Async(string occurrence)
    {
        await using var lease = await _locks.Mutex("report").AcquireAsync(TimeSpan.Zero);
        string[] arguments = [lease.LeaseId, Format(lease.FencingToken.Value), occurrence, "600000", Lifetime];
        var started = await RunVersion5Async(Version5JobScripts.Begin, [.. arguments, "3", StoredScheduler]);
        started.Items[0].Text.ShouldBe("run");
        started.Items[1].Number.ShouldBe(1);
        (await RunVersion5Async(Version5JobScripts.Complete, arguments)).Texts.ShouldBe(["completed"]);
    }
}
