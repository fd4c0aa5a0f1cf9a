using RedisLocking.Core.Locks.Idempotency;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

public abstract partial class FeatureChecks
{
    [Fact]
    public async Task A_listing_finds_all_locks()
    {
        var locks = OpenLocks();
        var leases = await Task.WhenAll(Enumerable.Range(0, 60).Select(number => locks.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero).AsTask()));

        var listed = await OpenLocks().Administration.ListAllAsync().ToArrayAsync();

        listed.Select(one => (one.Name, one.Holders[0].LeaseId)).Distinct().ShouldBe(leases.Select(lease => (lease.Name, lease.LeaseId)), ignoreOrder: true);
    }

    [Fact]
    public async Task A_forced_release_tells_the_holder_and_grants_the_lock_to_the_waiter()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        var lease = await locks.Mutex("job").AcquireAsync(TimeSpan.Zero);
        var wait = await QueueAsync(locks, others.Mutex("job"));

        var forced = (await others.Administration.ForceReleaseAsync("job")).ShouldNotBeNull();

        forced.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        await lease.Lost.CancelledAsync();
        (await wait.WithPatience()).FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task A_deadlock_of_two_processes_has_a_victim()
    {
        static void Search(RedisLockOptions options) => options.Deadlocks.SearchAfter = TimeSpan.FromMilliseconds(50);
        var locks = OpenLocks(Search);
        var others = OpenLocks(Search);
        var first = await HoldingFlow.StartAsync(() => locks.Mutex("a").AcquireAsync(TimeSpan.Zero));
        var second = await HoldingFlow.StartAsync(() => others.Mutex("b").AcquireAsync(TimeSpan.Zero));

        var victim = await Task.WhenAny(first.Start(() => locks.Mutex("b").AcquireAsync(Long)), second.Start(() => others.Mutex("a").AcquireAsync(Long)))
            .WithPatience();

        (await Should.ThrowAsync<LockDeadlockException>(victim)).Cycle.Count.ShouldBe(2);
    }

    [Fact]
    public async Task The_answer_to_an_idempotent_request_is_kept()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        byte[] request = [1], answer = [0, 200, 255];
        RecordToBegin[] records = [new("payment:7", request, Long), new("payment:8", request, Long)];
        (await locks.Answers.FindAsync("payment:7")).ShouldBeNull();

        var attempt = await ((IAnswersBesideLocks)locks.Answers).TryAcquireAsync(locks.Mutex("payment:7"), records, TimeSpan.Zero, CancellationToken.None);
        var lease = attempt.Lease.ShouldNotBeNull();
        (await locks.Answers.BeginAsync(lease.Name, lease.FencingToken, request, Long)).Answer.ShouldBeNull();
        (await locks.Answers.KeepAsync(new AnswerToKeep(lease.Name, lease.FencingToken, request, answer, Long))).ShouldBeTrue();

        (await others.Answers.FindAsync(lease.Name)).ShouldNotBeNull().Answer.ShouldNotBeNull().ToArray().ShouldBe(answer);
    }

    [Fact]
    public async Task A_job_runs_once()
    {
        var night = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());

        (await OpenLocks().Job("report").RunOnceAsync(night, (_, _) => Task.CompletedTask)).ShouldBe(JobOutcome.Completed);

        var other = OpenLocks().Job("report");
        (await other.RunOnceAsync(night, (_, _) => Task.CompletedTask)).ShouldBe(JobOutcome.AlreadyCompleted);
        (await other.GetStatusAsync()).LastSuccess.ShouldNotBeNull().ShouldBe(night, tolerance: Long);
    }
}
