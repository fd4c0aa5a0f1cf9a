using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Tests locking behavior that is specific to Redis Cluster, where each lock is stored on the node that owns its slot.</summary>
public sealed class ClusterTests(ClusterTopology topology) : IClassFixture<ClusterTopology>
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(50);
    private static readonly LeaseOptions Short = new() { Ttl = TimeSpan.FromSeconds(3) };

    private RedisCluster Cluster => topology.Cluster;

    [Fact]
    public async Task Locks_of_every_node_are_held_together_and_listed_together()
    {
        await using var locks = topology.Open();
        var names = await NamePerPrimaryAsync();

        await using (var all = await locks.AllOf([.. names.Select(name => locks.Mutex(name))]).AcquireAsync(Long))
        {
            all.Parts.Count.ShouldBe(3);
            var listed = new List<string>();
            await foreach (var one in locks.Administration.ListAllAsync())
                listed.Add(one.Name.ToString());
            names.ShouldBeSubsetOf(listed);
        }

        foreach (var name in names)
            (await locks.Administration.FindAsync(name)).ShouldBeNull();
    }

    [Fact]
    public async Task A_process_is_woken_whichever_node_its_lock_lies_on()
    {
        await using var locks = topology.Open();
        await using var worker = await WorkerProcess.StartAsync(Cluster.ConnectionString);
        foreach (var name in await NamePerPrimaryAsync())
        {
            var lease = await locks.Mutex(name).AcquireAsync(Long);
            await worker.SendAsync($"acquire {name} 50000 30000");
            await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync(name))?.Waiters == 1, "the process waits");

            await lease.ReleaseAsync();

            var granted = await worker.NextLineAsync();
            granted.ShouldStartWith("granted ");
            long.Parse(granted.Split(' ')[1]).ShouldBeGreaterThan(lease.FencingToken.Value);
            await worker.SendAsync("release");
            (await worker.NextLineAsync()).ShouldBe("released true");
        }
    }

    [Fact]
    public async Task A_lease_outlives_the_move_of_its_slot()
    {
        await using var locks = topology.Open();
        await using var other = topology.Open();
        var name = NewName();
        var slot = await Cluster.SlotOfAsync(name);
        var from = await Cluster.PrimaryOfAsync(slot);
        var lease = await locks.Mutex(name, Short).AcquireAsync(Long);

        await Cluster.MigrateSlotAsync(slot, (await PrimariesAsync()).First(node => node != from));

        (await Cluster.PrimaryOfAsync(slot)).ShouldNotBe(from);
        await Task.Delay(Short.Ttl!.Value * 1.5);
        lease.ThrowIfLost();
        (await AskAsync(other, name)).ShouldBeNull();
        (await lease.ReleaseAsync()).ShouldBeTrue();
        await using var next = await AskAsync(other, name);
        next!.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task A_detached_lease_and_a_waiter_outlive_the_move_of_their_slot()
    {
        await using var locks = topology.Open();
        await using var other = topology.Open();
        var name = NewName();
        var slot = await Cluster.SlotOfAsync(name);
        var from = await Cluster.PrimaryOfAsync(slot);
        var handle = await (await locks.Mutex(name).AcquireAsync(Long)).DetachAsync();
        var waiting = OutsideOfTheFlow.RunAsync(() => other.Mutex(name).AcquireAsync(Long).AsTask());
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync(name))?.Waiters == 1, "the other caller is waiting");

        await Cluster.MigrateSlotAsync(slot, (await PrimariesAsync()).First(node => node != from));

        (await locks.Attach(handle).RenewAsync()).ShouldBeTrue();
        (await locks.Attach(handle).ReleaseAsync()).ShouldBeTrue();
        await using var next = await waiting.WithPatience();
        next.FencingToken.ShouldBeGreaterThan(locks.Attach(handle).FencingToken);
    }

    [Fact]
    public async Task A_lock_whose_slot_moves_is_granted_when_the_move_is_over()
    {
        await using var locks = topology.Open();
        var name = NewName();
        var slot = await Cluster.SlotOfAsync(name);
        var from = await Cluster.PrimaryOfAsync(slot);
        var before = await locks.Mutex(name).AcquireAsync(Long);
        await before.ReleaseAsync();

        var saidBefore = await Cluster.CountTryAgainAsync();

        // The token counter has moved and the lock key doesn't exist, so both nodes return TRYAGAIN for a script that needs both keys.
        var migration = await Cluster.BeginMigrationAsync(slot, (await PrimariesAsync()).First(node => node != from));
        await migration.MoveKeysAsync();
        var asking = OutsideOfTheFlow.RunAsync(() => locks.Mutex(name).AcquireAsync(Long).AsTask());
        await Eventually.BecomesTrueAsync(async () => await Cluster.CountTryAgainAsync() > saidBefore, "a node returned TRYAGAIN");
        asking.IsCompleted.ShouldBeFalse();
        await migration.FinishAsync();

        await using var lease = await asking.WithPatience();
        lease.FencingToken.ShouldBeGreaterThan(before.FencingToken);
    }

    [Fact]
    public async Task What_is_held_and_waited_for_in_a_slot_that_stands_open_is_released_and_granted_when_the_move_is_over()
    {
        await using var locks = topology.Open();
        await using var other = topology.Open();
        var name = NewName();
        var slot = await Cluster.SlotOfAsync(name);
        var from = await Cluster.PrimaryOfAsync(slot);
        var before = await Cluster.CountTryAgainAsync();
        var lease = await locks.Mutex(name).AcquireAsync(Long);
        var waiting = OutsideOfTheFlow.RunAsync(() => other.Mutex(name).AcquireAsync(Long).AsTask());
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync(name))?.Waiters == 1, "the other caller is waiting");

        // The lock key has moved but its queue hasn't, and a release needs both.
        var migration = await Cluster.BeginMigrationAsync(slot, (await PrimariesAsync()).First(node => node != from));
        await migration.MoveAsync($"locks:{{{name}}}");
        var releasing = lease.ReleaseAsync().AsTask();
        await Eventually.BecomesTrueAsync(async () => await Cluster.CountTryAgainAsync() > before, "a node returned TRYAGAIN");
        releasing.IsCompleted.ShouldBeFalse();
        waiting.IsCompleted.ShouldBeFalse();
        await migration.MoveKeysAsync();
        await migration.FinishAsync();

        (await releasing.WithPatience()).ShouldBeTrue();
        await using var next = await waiting.WithPatience();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("writer")]
    [InlineData("semaphore")]
    public async Task The_only_waiter_keeps_its_place_when_the_lock_is_released_while_its_slot_moves(string kind)
    {
        await using var locks = topology.Open();
        await using var other = topology.Open();
        var name = NewName();
        var slot = await Cluster.SlotOfAsync(name);
        var from = await Cluster.PrimaryOfAsync(slot);
        var lease = await Lock(locks).AcquireAsync(Long);
        var waiting = OutsideOfTheFlow.RunAsync(() => Lock(other).AcquireAsync(Long).AsTask());
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync(name))?.Waiters == 1, "the other caller is waiting");
        var place = (await from.CliAsync("ZRANGE", $"locks:{{{name}}}:queue", "0", "0")).Texts.ShouldHaveSingleItem();

        // All keys are still on the source node. A handoff would delete the queue, after which the node rejects every command for it.
        var before = await Cluster.CountTryAgainAsync();
        var migration = await Cluster.BeginMigrationAsync(slot, (await PrimariesAsync()).First(node => node != from));
        var releasing = lease.ReleaseAsync().AsTask();
        await Eventually.BecomesTrueAsync(async () => releasing.IsCompleted || await Cluster.CountTryAgainAsync() > before, "the release received a reply");
        await migration.MoveKeysAsync();
        await migration.FinishAsync();

        (await releasing.WithPatience()).ShouldBeTrue();
        await using var next = await waiting.WithPatience();
        next.LeaseId.ShouldBe(place);
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);

        IDistributedLock Lock(RedisLockProvider provider) => kind switch
        {
            "mutex" => provider.Mutex(name),
            "writer" => provider.WriteLock(name),
            _ => provider.Semaphore(name, 1),
        };
    }

    private static string NewName() => $"n{Guid.NewGuid():N}";

    private static Task<ILockLease?> AskAsync(RedisLockProvider locks, string name) =>
        OutsideOfTheFlow.RunAsync(() => locks.Mutex(name).TryAcquireAsync(TimeSpan.Zero).AsTask());

    private async Task<HashSet<RedisServer>> PrimariesAsync()
    {
        var primaries = new HashSet<RedisServer>();
        foreach (var node in Cluster.Nodes)
        {
            if ((await node.CliAsync("ROLE")).Items[0].Text == "master")
                primaries.Add(node);
        }

        return primaries;
    }

    private async Task<string[]> NamePerPrimaryAsync()
    {
        var names = new Dictionary<RedisServer, string>();
        while (names.Count < 3)
        {
            var name = NewName();
            names.TryAdd(await Cluster.PrimaryOfAsync(await Cluster.SlotOfAsync(name)), name);
        }

        return [.. names.Values];
    }
}
