using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests.Patterns;

/// <summary>Tests equivalents of etcd client patterns: transactions, sessions, elections, watches and compaction.</summary>
public sealed class EtcdTests(RedisServerFixture redis) : PatternTest(redis)
{
    [Fact]
    public async Task Txn_with_conditions_alone_and_every_kind_of_comparison()
    {
        await StoreA.PutAsync("ready", true);
        await StoreA.PutAsync("limits", new Limits(10, ["ann"]));

        var neverChanged = await StoreB.Txn()
            .If(
                Compare.ChangeCount("ready").Equal(1),
                Compare.Value("ready").Equal(true),
                Compare.Value("limits").Equal(new Limits(10, ["ann"])),
                Compare.Absent("paused"))
            .CommitAsync();

        neverChanged.Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task NewSession_with_NewMutex_and_NewElection_that_end_together()
    {
        var session = await LocksA.OpenSessionAsync();
        await using var mutex = await session.Mutex("report").AcquireAsync(Timeout.InfiniteTimeSpan);
        await using var leader = await session.Election("billing").CampaignAsync("server-a");

        await session.CloseAsync();

        await using var next = await LocksB.Election("billing").CampaignAsync("server-b");
        await using var free = await LocksB.Mutex("report").AcquireAsync(TimeSpan.Zero);
        (mutex.Lost.IsCancellationRequested, leader.Lost.IsCancellationRequested).ShouldBe((true, true));
    }

    [Fact]
    public async Task IsOwner_in_a_transaction_that_runs_until_it_succeeds()
    {
        await using var mutex = await LocksA.Mutex("counter").AcquireAsync(Timeout.InfiniteTimeSpan);
        await StoreA.RunAsync(async tx =>
        {
            tx.RequireHeld(mutex);
            tx.Put("counter", await tx.GetAsync<int>("counter") + 1);
        });

        (await StoreB.GetValueAsync<int>("counter")).ShouldBe(1);
    }

    [Fact]
    public async Task Watch_of_a_key_and_OpCompact()
    {
        await StoreA.History.EnableAsync(new HistoryLimits());
        var began = await StoreA.PutAsync("leader", "a");
        await StoreB.PutAsync("leader", "b");

        await foreach (var change in StoreA.WatchAsync<string>(KeyRange.Key("leader"), after: began.ModifyRevision))
        {
            change.Entry!.Value.ShouldBe("b");
            await StoreA.History.CompactAsync(change.Revision);
            break;
        }

        await Should.ThrowAsync<HistoryCompactedException>(async () => await StoreB.GetAsOfAsync<string>("leader", began.ModifyRevision));
    }

    private sealed record Limits(int Most, string[] Users);
}
