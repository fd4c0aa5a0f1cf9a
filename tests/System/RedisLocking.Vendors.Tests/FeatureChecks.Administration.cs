using RedisLocking.Core.Locks.Idempotency;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

public abstract partial class FeatureChecks
{
    [Fact]
    public async Task Listing_finds_all_locks()
    {
        var locks = OpenLocks();
        var leases = await Task.WhenAll(Enumerable.Range(0, 60).Select(number => locks.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero).AsTask()));

        var listed = await OpenLocks().Administration.ListAllAsync().ToArrayAsync();

        var listedLeases = listed.Select(info => (info.Name, info.Holders[0].LeaseId)).Distinct();
        listedLeases.ShouldBe(leases.Select(lease => (lease.Name, lease.LeaseId)), ignoreOrder: true);
    }

    [Fact]
    public async Task Forced_release_notifies_the_holder_and_hands_the_lock_to_the_waiter()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        var lease = await locks.Mutex("job").AcquireAsync(TimeSpan.Zero);
        var wait = await QueueAsync(locks, others.Mutex("job"));

        var forced = (await others.Administration.ForceReleaseAsync("job")).ShouldNotBeNull();

        forced.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        await lease.Lost.WaitForCancellationAsync();
        (await wait.WithTestTimeout()).FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Deadlock_between_two_providers_fails_one_caller()
    {
        static void ConfigureDeadlockSearch(RedisLockOptions options) =>
            options.Deadlocks = new() { SearchAfter = TimeSpan.FromMilliseconds(50), QuickVictim = true };
        var locks = OpenLocks(ConfigureDeadlockSearch);
        var others = OpenLocks(ConfigureDeadlockSearch);
        var firstFlow = await HoldingFlow.StartAsync(() => locks.Mutex("a").AcquireAsync(TimeSpan.Zero));
        var secondFlow = await HoldingFlow.StartAsync(() => others.Mutex("b").AcquireAsync(TimeSpan.Zero));

        var firstWait = firstFlow.Start(() => locks.Mutex("b").AcquireAsync(LongDuration));
        var secondWait = secondFlow.Start(() => others.Mutex("a").AcquireAsync(LongDuration));
        var victimWait = await Task.WhenAny(firstWait, secondWait).WithTestTimeout();

        (await Should.ThrowAsync<LockDeadlockException>(victimWait)).Cycle.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Idempotent_response_is_stored()
    {
        var locks = OpenLocks();
        var others = OpenLocks();
        byte[] request = [1];
        byte[] response = [0, 200, 255];
        RecordToBegin[] records = [new("payment:7", request, LongDuration), new("payment:8", request, LongDuration)];
        (await locks.Answers.FindAsync("payment:7")).ShouldBeNull();

        var attempt = await ((ILockingResponseStore)locks.Answers).TryAcquireAsync(locks.Mutex("payment:7"), records, TimeSpan.Zero, CancellationToken.None);
        var lease = attempt.Lease.ShouldNotBeNull();
        (await locks.Answers.BeginAsync(lease.Name, lease.FencingToken, request, LongDuration)).Answer.ShouldBeNull();
        (await locks.Answers.KeepAsync(new AnswerToKeep(lease.Name, lease.FencingToken, request, response, LongDuration))).ShouldBeTrue();

        (await others.Answers.FindAsync(lease.Name)).ShouldNotBeNull().Answer.ShouldNotBeNull().ToArray().ShouldBe(response);
    }

    [Fact]
    public async Task Job_occurrence_runs_once()
    {
        var occurrence = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());

        (await OpenLocks().Job("report").RunOnceAsync(occurrence, (_, _) => Task.CompletedTask)).ShouldBe(JobOutcome.Completed);

        var other = OpenLocks().Job("report");
        (await other.RunOnceAsync(occurrence, (_, _) => Task.CompletedTask)).ShouldBe(JobOutcome.AlreadyCompleted);
        (await other.GetStatusAsync()).LastSuccess.ShouldNotBeNull().ShouldBe(occurrence, tolerance: LongDuration);
    }
}
