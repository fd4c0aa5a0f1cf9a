using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests.Patterns;

/// <summary>Tests equivalents of etcd client patterns: transactions, sessions, elections, watches and compaction.</summary>
public sealed class EtcdTests(RedisServerFixture redis) : PatternTest(redis)
{
    [Fact]
    public async Task Transaction_with_only_conditions_supports_each_kind_of_comparison()
    {
        await StoreA.PutAsync("ready", true);
        await StoreA.PutAsync("limits", new Limits(10, ["ann"]));

        var result = await StoreB.Txn()
            .If(
                Compare.ChangeCount("ready").Equal(1),
                Compare.Value("ready").Equal(true),
                Compare.Value("limits").Equal(new Limits(10, ["ann"])),
                Compare.Absent("paused"))
            .CommitAsync();

        result.Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task Closing_a_session_releases_its_mutex_and_leadership()
    {
        var session = await LocksA.OpenSessionAsync();
        await using var mutex = await session.Mutex("report").AcquireAsync(Timeout.InfiniteTimeSpan);
        await using var leader = await session.Election("billing").CampaignAsync("server-a");

        await session.CloseAsync();

        // Another instance can now become the leader and acquire the mutex.
        await using var nextLeader = await LocksB.Election("billing").CampaignAsync("server-b");
        await using var nextHolder = await LocksB.Mutex("report").AcquireAsync(TimeSpan.Zero);
        mutex.Lost.IsCancellationRequested.ShouldBeTrue();
        leader.Lost.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Retrying_transaction_can_require_a_held_lock()
    {
        await using var mutex = await LocksA.Mutex("counter").AcquireAsync(Timeout.InfiniteTimeSpan);
        await StoreA.RunAsync(async tx =>
        {
            tx.RequireHeld(mutex);
            var counter = await tx.GetAsync<int>("counter");
            tx.Put("counter", counter + 1);
        });

        (await StoreB.GetValueAsync<int>("counter")).ShouldBe(1);
    }

    [Fact]
    public async Task Key_can_be_watched_and_its_history_compacted()
    {
        await StoreA.History.EnableAsync(new HistoryLimits());
        var initial = await StoreA.PutAsync("leader", "a");
        await StoreB.PutAsync("leader", "b");

        await foreach (var change in StoreA.WatchAsync<string>(KeyRange.Key("leader"), after: initial.ModifyRevision))
        {
            change.Entry!.Value.ShouldBe("b");
            await StoreA.History.CompactAsync(change.Revision);
            break;
        }

        await Should.ThrowAsync<HistoryCompactedException>(async () => await StoreB.GetAsOfAsync<string>("leader", initial.ModifyRevision));
    }

    private sealed record Limits(int Max, string[] Users);
}
