using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Administration;

/// <summary>Verifies that a listing finds every lock that is held throughout the listing, regardless of its shard and of server failovers.</summary>
[Tier.System]
public sealed class CompleteListTests
{
    private static readonly LeaseOptions LongLease = new() { Ttl = TimeSpan.FromMinutes(10) };

    [Theory]
    [InlineData("redis-cloud-sharded")]
    [InlineData("redis-cloud-cluster")]
    [InlineData("elasticache-serverless")]
    public async Task Listing_includes_the_locks_on_all_shards_behind_an_endpoint(string profile)
    {
        await using var redis = await VendorRedis.StartAsync(VendorProfile.All.Single(vendor => vendor.Name == profile));
        using var locks = Open(redis.ConnectionString);
        var names = await HoldAsync(locks, 30);
        await using var client = await ConnectAsync(redis.ConnectionString);
        using var applicationClientLocks = Open(client);

        (await ListAsync(locks)).ShouldBe(names, ignoreOrder: true);
        (await ListAsync(applicationClientLocks)).ShouldBe(names, ignoreOrder: true);
    }

    [Fact]
    public async Task Listing_includes_locks_whose_slots_move_before_the_listing_or_between_its_pages()
    {
        await using var cluster = await RedisCluster.StartAsync(primaries: 2, withReplicas: false, nodeTimeout: TimeSpan.FromMinutes(1));
        using var locks = Open(cluster.ConnectionString);
        var names = await HoldAsync(locks, 200);

        await using var client = await ConnectAsync(cluster.ConnectionString);
        using var lister = Open(client);
        const int MinMoves = 12;
        const int MovesPerPage = 3;
        var found = new HashSet<string>(StringComparer.Ordinal);
        string? cursor = null;
        var moves = 0;
        do
        {
            var page = await lister.Administration.ListAsync(cursor: cursor, size: 10);
            found.UnionWith(page.Locks.Select(info => info.Name.Value));
            cursor = page.Next;

            // Move locks that haven't been listed yet to the other node, where the listing could miss them.
            var movesAfterThisPage = moves < MinMoves ? MovesPerPage : 0;
            foreach (var name in names.Except(found).Take(movesAfterThisPage))
            {
                var slot = await cluster.GetSlotAsync(name);
                await UntilNodesAgreeAsync(cluster);
                await cluster.MigrateSlotAsync(slot, await GetOtherNodeAsync(cluster, name));
                moves++;
            }
        }
        while (cursor is not null);

        moves.ShouldBeGreaterThanOrEqualTo(MinMoves);
        found.ShouldBe(names, ignoreOrder: true);
        (await ListAsync(locks)).ShouldBe(names, ignoreOrder: true);
    }

    [Fact]
    public async Task Listing_fails_while_a_slot_is_migrating_and_is_complete_after_the_migration()
    {
        await using var cluster = await RedisCluster.StartAsync(primaries: 2, withReplicas: false, nodeTimeout: TimeSpan.FromMinutes(1));
        using var locks = Open(cluster.ConnectionString);
        using var shortDeadlineLocks = Providers.Open(cluster.ConnectionString, options => options.OperationDeadline = TimeSpan.FromSeconds(4));
        var names = await HoldAsync(locks, 10);
        var slot = await cluster.GetSlotAsync(names[0]);
        var migration = await cluster.BeginMigrationAsync(slot, await GetOtherNodeAsync(cluster, names[0]));
        await migration.MoveKeysAsync();

        var listing = ListAsync(locks);
        (await Should.ThrowAsync<LockUnavailableException>(() => ListAsync(shortDeadlineLocks)))
            .Message.ShouldContain($"hash slot {slot}, because it is being moved");
        await migration.FinishAsync();

        (await listing.WithTestTimeout()).ShouldBe(names, ignoreOrder: true);
    }

    [Theory]
    [InlineData(VendorTopology.OneServer, true)]
    [InlineData(VendorTopology.OneServer, false)]
    [InlineData(VendorTopology.ClusterOfOne, true)]
    public async Task Listing_restarts_on_a_server_that_is_promoted_between_two_pages(VendorTopology topology, bool hasInfo)
    {
        await using var redis = await VendorRedis.StartAsync(
            new VendorProfile("failover", topology, hasInfo ? [] : [VendorRule.Reject("INFO")]), withReplicas: true);
        using var locks = Open(redis.ConnectionString);
        var names = await HoldAsync(locks, 200);
        var firstPage = await locks.Administration.ListAsync(size: 64);

        await redis.FailOverAsync();
        foreach (var proxy in redis.Proxies)
            proxy.DropConnections();
        await Eventually.BecomesTrueAsync(() => locks.IsGrantingAsync(), "the new primary is found");

        var remainingNames = await ListAsync(locks, firstPage.Next.ShouldNotBeNull());
        var found = firstPage.Locks.Select(info => info.Name.Value).Union(remainingNames);
        found.Where(name => name.StartsWith("order:", StringComparison.Ordinal)).ShouldBe(names, ignoreOrder: true);
    }

    [Fact]
    public async Task Listing_fails_when_the_user_is_not_allowed_to_see_the_Cluster_nodes()
    {
        await using var cluster = await RedisCluster.StartAsync(primaries: 2, withReplicas: false, nodeTimeout: TimeSpan.FromMinutes(1));
        using var locks = Open(cluster.ConnectionString);
        await HoldAsync(locks, 10);
        foreach (var node in cluster.Nodes)
            await node.CliAsync("ACL", "SETUSER", "default", "-cluster");

        (await Should.ThrowAsync<LockUnavailableException>(() => ListAsync(locks))).Message.ShouldContain("+cluster");
    }

    private static RedisLockProvider Open(string connectionString) =>
        Providers.Open(connectionString, options => options.OperationDeadline = TimeSpan.FromSeconds(30));

    private static RedisLockProvider Open(IConnectionMultiplexer client) => new(client, new RedisLockOptions { OperationDeadline = TimeSpan.FromSeconds(30) });

    // Connect without allowAdmin, as most applications do. Client 3.x then sends neither CLUSTER nor INFO.
    private static Task<ConnectionMultiplexer> ConnectAsync(string servers) =>
        ConnectionMultiplexer.ConnectAsync($"{servers},connectTimeout=30000,asyncTimeout=30000");

    private static async Task<string[]> HoldAsync(RedisLockProvider locks, int count)
    {
        string[] names = [.. Enumerable.Range(0, count).Select(number => $"order:{number}")];
        await Task.WhenAll(names.Select(name => locks.Mutex(name, LongLease).AcquireAsync(TimeSpan.Zero).AsTask()));
        return names;
    }

    private static async Task<HashSet<string>> ListAsync(RedisLockProvider locks, string? cursor = null)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        do
        {
            var page = await locks.Administration.ListAsync(cursor: cursor);
            names.UnionWith(page.Locks.Select(info => info.Name.Value));
            cursor = page.Next;
        }
        while (cursor is not null);
        return names;
    }

    // A node that imports a slot before it has the other node's epoch can lose the slot again because of a stale gossip message.
    private static Task UntilNodesAgreeAsync(RedisCluster cluster) => Eventually.BecomesTrueAsync(
        async () =>
        {
            var firstView = await GetEpochsAndSlotsAsync(cluster.Nodes[0]);
            var secondView = await GetEpochsAndSlotsAsync(cluster.Nodes[1]);
            return firstView.SequenceEqual(secondView);
        },
        "the nodes agree");

    private static async Task<IEnumerable<string>> GetEpochsAndSlotsAsync(RedisServer node)
    {
        const int IdField = 0, EpochField = 6, FirstSlotField = 8;
        var reply = await node.CliAsync("CLUSTER", "NODES");
        return reply.Text!.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(' '))
            .Select(fields => string.Join(' ', [fields[IdField], fields[EpochField], .. fields[FirstSlotField..]]))
            .Order(StringComparer.Ordinal);
    }

    // Gossip might not have propagated the last move to every node yet, so check which node has the key.
    private static async Task<RedisServer> GetOtherNodeAsync(RedisCluster cluster, string name)
    {
        var keysOnFirstNode = await cluster.Nodes[0].CliAsync("KEYS", $"locks:{{{name}}}");
        return keysOnFirstNode.Items.Count == 0 ? cluster.Nodes[0] : cluster.Nodes[1];
    }
}
