using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Tests locking behavior that is specific to Redis Cluster, where each lock is stored on the node that owns its slot.</summary>
public sealed class ClusterTests(ClusterTopology topology) : IClassFixture<ClusterTopology>
{
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(50);
    private static readonly LeaseOptions ShortTtl = new() { Ttl = TimeSpan.FromSeconds(5) };

    private RedisCluster Cluster => topology.Cluster;

    [Fact]
    public async Task Locks_on_different_nodes_can_be_acquired_and_listed_together()
    {
        await using var locks = topology.Open();
        var names = await CreateNamePerPrimaryAsync();

        await using (var multiLease = await locks.AllOf([.. names.Select(name => locks.Mutex(name))]).AcquireAsync(LongWait))
        {
            multiLease.Parts.Count.ShouldBe(3);
            var listed = new List<string>();
            await foreach (var info in locks.Administration.ListAllAsync())
                listed.Add(info.Name.ToString());
            names.ShouldBeSubsetOf(listed);
        }

        foreach (var name in names)
            (await locks.Administration.FindAsync(name)).ShouldBeNull();
    }

    [Fact]
    public async Task Waiting_process_is_notified_for_a_lock_on_any_node()
    {
        await using var locks = topology.Open();
        await using var worker = await WorkerProcess.StartAsync(Cluster.ConnectionString);
        foreach (var name in await CreateNamePerPrimaryAsync())
        {
            var lease = await locks.Mutex(name).AcquireAsync(LongWait);

            // The arguments are the wait time and the TTL, in milliseconds.
            await worker.SendAsync($"acquire {name} 50000 30000");
            await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync(name))?.Waiters == 1, "the process waits");

            await lease.ReleaseAsync();

            var grantedLine = await worker.NextLineAsync();
            grantedLine.ShouldStartWith("granted ");
            var workerToken = long.Parse(grantedLine.Split(' ')[1]);
            workerToken.ShouldBeGreaterThan(lease.FencingToken.Value);
            await worker.SendAsync("release");
            (await worker.NextLineAsync()).ShouldBe("released true");
        }
    }

    [Fact]
    public async Task Lease_survives_the_migration_of_its_slot()
    {
        await using var locks = topology.Open();
        await using var other = topology.Open();
        var name = CreateName();
        var slot = await Cluster.GetSlotAsync(name);
        var sourceNode = await Cluster.GetPrimaryAsync(slot);
        var lease = await locks.Mutex(name, ShortTtl).AcquireAsync(LongWait);

        await Cluster.MigrateSlotAsync(slot, await FindOtherPrimaryAsync(sourceNode));

        (await Cluster.GetPrimaryAsync(slot)).ShouldNotBe(sourceNode);

        // Wait beyond the TTL, so that the lease survives only if it's renewed on the new node.
        await Task.Delay(ShortTtl.Ttl!.Value * 1.5);
        lease.ThrowIfLost();
        (await TryAcquireAsync(other, name)).ShouldBeNull();
        (await lease.ReleaseAsync()).ShouldBeTrue();
        await using var next = await TryAcquireAsync(other, name);
        next!.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Detached_lease_and_waiter_survive_the_migration_of_their_slot()
    {
        await using var locks = topology.Open();
        await using var other = topology.Open();
        var name = CreateName();
        var slot = await Cluster.GetSlotAsync(name);
        var sourceNode = await Cluster.GetPrimaryAsync(slot);
        var lease = await locks.Mutex(name).AcquireAsync(LongWait);
        var handle = await lease.DetachAsync();
        var waiting = SeparateAsyncFlow.RunAsync(() => other.Mutex(name).AcquireAsync(LongWait).AsTask());
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync(name))?.Waiters == 1, "the other caller is waiting");

        await Cluster.MigrateSlotAsync(slot, await FindOtherPrimaryAsync(sourceNode));

        (await locks.Attach(handle).RenewAsync()).ShouldBeTrue();
        (await locks.Attach(handle).ReleaseAsync()).ShouldBeTrue();
        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(locks.Attach(handle).FencingToken);
    }

    [Fact]
    public async Task Lock_in_a_migrating_slot_is_acquired_when_the_migration_completes()
    {
        await using var locks = topology.Open();
        var name = CreateName();
        var slot = await Cluster.GetSlotAsync(name);
        var sourceNode = await Cluster.GetPrimaryAsync(slot);
        var previousLease = await locks.Mutex(name).AcquireAsync(LongWait);
        await previousLease.ReleaseAsync();

        var tryAgainCount = await Cluster.CountTryAgainAsync();

        // The token counter has moved and the lock key doesn't exist, so both nodes return TRYAGAIN for a script that needs both keys.
        var migration = await Cluster.BeginMigrationAsync(slot, await FindOtherPrimaryAsync(sourceNode));
        await migration.MoveKeysAsync();
        var acquiring = SeparateAsyncFlow.RunAsync(() => locks.Mutex(name).AcquireAsync(LongWait).AsTask());
        await Eventually.BecomesTrueAsync(async () => await Cluster.CountTryAgainAsync() > tryAgainCount, "a node returned TRYAGAIN");
        acquiring.IsCompleted.ShouldBeFalse();
        await migration.FinishAsync();

        await using var lease = await acquiring.WithTestTimeout();
        lease.FencingToken.ShouldBeGreaterThan(previousLease.FencingToken);
    }

    [Fact]
    public async Task Release_and_handoff_in_a_migrating_slot_complete_after_the_migration()
    {
        await using var locks = topology.Open();
        await using var other = topology.Open();
        var name = CreateName();
        var slot = await Cluster.GetSlotAsync(name);
        var sourceNode = await Cluster.GetPrimaryAsync(slot);
        var tryAgainCount = await Cluster.CountTryAgainAsync();
        var lease = await locks.Mutex(name).AcquireAsync(LongWait);
        var waiting = SeparateAsyncFlow.RunAsync(() => other.Mutex(name).AcquireAsync(LongWait).AsTask());
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync(name))?.Waiters == 1, "the other caller is waiting");

        // The lock key has moved but its queue hasn't, and a release needs both.
        var migration = await Cluster.BeginMigrationAsync(slot, await FindOtherPrimaryAsync(sourceNode));
        await migration.MoveAsync($"locks:{{{name}}}");
        var releasing = lease.ReleaseAsync().AsTask();
        await Eventually.BecomesTrueAsync(async () => await Cluster.CountTryAgainAsync() > tryAgainCount, "a node returned TRYAGAIN");
        releasing.IsCompleted.ShouldBeFalse();
        waiting.IsCompleted.ShouldBeFalse();
        await migration.MoveKeysAsync();
        await migration.FinishAsync();

        (await releasing.WithTestTimeout()).ShouldBeTrue();
        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("writer")]
    [InlineData("semaphore")]
    public async Task Only_waiter_retains_its_queue_entry_when_the_lock_is_released_during_a_slot_migration(string kind)
    {
        await using var locks = topology.Open();
        await using var other = topology.Open();
        var name = CreateName();
        var slot = await Cluster.GetSlotAsync(name);
        var sourceNode = await Cluster.GetPrimaryAsync(slot);
        var lease = await CreateLock(locks).AcquireAsync(LongWait);
        var waiting = SeparateAsyncFlow.RunAsync(() => CreateLock(other).AcquireAsync(LongWait).AsTask());
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync(name))?.Waiters == 1, "the other caller is waiting");
        var queueEntry = (await sourceNode.CliAsync("ZRANGE", $"locks:{{{name}}}:queue", "0", "0")).Texts.ShouldHaveSingleItem();

        // All keys are still on the source node. A handoff would delete the queue, after which the node rejects every command for it.
        var tryAgainCount = await Cluster.CountTryAgainAsync();
        var migration = await Cluster.BeginMigrationAsync(slot, await FindOtherPrimaryAsync(sourceNode));
        var releasing = lease.ReleaseAsync().AsTask();
        await Eventually.BecomesTrueAsync(
            async () => releasing.IsCompleted || await Cluster.CountTryAgainAsync() > tryAgainCount,
            "the release received a reply");
        await migration.MoveKeysAsync();
        await migration.FinishAsync();

        (await releasing.WithTestTimeout()).ShouldBeTrue();
        await using var next = await waiting.WithTestTimeout();
        next.LeaseId.ShouldBe(queueEntry);
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);

        IDistributedLock CreateLock(RedisLockProvider provider) => kind switch
        {
            "mutex" => provider.Mutex(name),
            "writer" => provider.WriteLock(name),
            _ => provider.Semaphore(name, 1),
        };
    }

    private static string CreateName() => $"n{Guid.NewGuid():N}";

    private static Task<ILockLease?> TryAcquireAsync(RedisLockProvider locks, string name) =>
        SeparateAsyncFlow.RunAsync(() => locks.Mutex(name).TryAcquireAsync(TimeSpan.Zero).AsTask());

    private async Task<RedisServer> FindOtherPrimaryAsync(RedisServer primary)
    {
        var primaries = await GetPrimariesAsync();
        return primaries.First(node => node != primary);
    }

    private async Task<HashSet<RedisServer>> GetPrimariesAsync()
    {
        var primaries = new HashSet<RedisServer>();
        foreach (var node in Cluster.Nodes)
        {
            if ((await node.CliAsync("ROLE")).Items[0].Text == "master")
                primaries.Add(node);
        }

        return primaries;
    }

    private async Task<string[]> CreateNamePerPrimaryAsync()
    {
        var names = new Dictionary<RedisServer, string>();
        while (names.Count < 3)
        {
            var name = CreateName();
            var slot = await Cluster.GetSlotAsync(name);
            var primary = await Cluster.GetPrimaryAsync(slot);
            names.TryAdd(primary, name);
        }

        return [.. names.Values];
    }
}
