using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Sessions;

/// <summary>
/// Tests sessions on a server with hash slots, where each lease has a separate TTL. The contract tests cover the behavior that all servers share.
/// </summary>
[Tier.System]
public sealed class SessionWithSlotsTests
{
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ShortTtl = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task Session_leases_are_renewed_while_their_process_runs_and_expire_after_it_crashes()
    {
        await using var redis = await VendorRedis.StartAsync(VendorProfile.RedisCloudSharded);
        using var others = Open(redis.ConnectionString);
        using var locks = Open(redis.ConnectionString);
        var session = await locks.OpenSessionAsync(ShortTtl);
        var lease = await session.Mutex("order").AcquireAsync(TimeSpan.Zero);

        // Released versions look up a session key if the ID contains this marker.
        lease.LeaseId.ShouldNotContain("@");

        // Wait for longer than the TTL, so that only renewals keep the lease alive.
        await Task.Delay(ShortTtl * 1.2);
        lease.ThrowIfLost();
        (await others.Mutex("order").TryAcquireAsync()).ShouldBeNull();
        (await others.Administration.ListAllAsync().ToListAsync()).ShouldHaveSingleItem().Holders[0].ExpiresIn.ShouldNotBeNull()
            .ShouldBeLessThanOrEqualTo(ShortTtl);

        // Simulate a crash: the provider stops renewing the lease without releasing it.
        locks.Dispose();

        (await others.Mutex("order").AcquireAsync(LongDuration).WithTestTimeout()).FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task A_deleted_session_loses_its_leases_and_closing_it_frees_them()
    {
        await using var redis = await VendorRedis.StartAsync(VendorProfile.RedisCloudSharded);
        using var locks = Open(redis.ConnectionString);
        var session = await locks.OpenSessionAsync(LongDuration);
        var lease = await session.Mutex("order").AcquireAsync(TimeSpan.Zero);
        await redis.Primaries[0].DeleteSessionAsync();
        (await redis.Primaries[0].CliAsync("EXISTS", "locks:{order}")).Number.ShouldBe(1);

        // A reconnect makes the process check its session without waiting for the next renewal.
        redis.Proxies[0].DropConnections();

        await session.Lost.WaitForCancellationAsync();
        await lease.Lost.WaitForCancellationAsync();
        await Should.ThrowAsync<LockLostException>(async () => await session.Mutex("other").TryAcquireAsync());
        (await session.CloseAsync()).ShouldBeFalse();
        await Eventually.BecomesTrueAsync(async () => (await redis.Primaries[0].CliAsync("EXISTS", "locks:{order}")).Number == 0, "the lock is released");
    }

    [Fact]
    public async Task Session_is_lost_when_the_node_of_one_of_its_locks_does_not_respond()
    {
        await using var cluster = await RedisCluster.StartAsync(primaries: 2, withReplicas: false, nodeTimeout: TimeSpan.FromMinutes(1));
        var time = new ManualTime();
        using var locks = Providers.Open(cluster.ConnectionString, options => options.OperationDeadline = TestTimeouts.ServerCall, time);
        await locks.UntilProbesCompleteAsync();
        var session = await locks.OpenSessionAsync(TimeSpan.FromMinutes(1));

        // The two names are on different nodes.
        ILockLease[] leases = [await session.Mutex("a").AcquireAsync(TimeSpan.Zero), await session.Mutex("b").AcquireAsync(TimeSpan.Zero)];
        var sessionsOnFirstNode = await cluster.Nodes[0].CliAsync("KEYS", "locks:session:*");
        var nodeWithoutSession = sessionsOnFirstNode.Items.Count == 0 ? cluster.Nodes[0] : cluster.Nodes[1];
        nodeWithoutSession.Pause();
        try
        {
            await time.AdvanceQuicklyUntilAsync(session.Lost.WaitForCancellationAsync());
            foreach (var lease in leases)
                await lease.Lost.WaitForCancellationAsync();
        }
        finally
        {
            nodeWithoutSession.Resume();
        }
    }

    [Fact]
    public async Task Closing_throws_if_a_lock_could_not_be_released()
    {
        await using var redis = await VendorRedis.StartAsync(VendorProfile.RedisCloudSharded);
        using var locks = Open(redis.ConnectionString);
        var session = await locks.OpenSessionAsync(LongDuration);
        await session.Mutex("order").AcquireAsync(TimeSpan.Zero);

        // Deny access to the lock keys, but not to the session key.
        await redis.Primaries[0].CliAsync("ACL", "SETUSER", "default", "resetkeys", "~locks:session:*", "~locks:token*");

        (await Should.ThrowAsync<LockUnavailableException>(async () => await session.CloseAsync())).Message.ShouldContain("Not all locks");
    }

    [Fact]
    public async Task Session_lease_guards_a_transaction_in_its_slot()
    {
        await using var redis = await VendorRedis.StartAsync(VendorProfile.RedisCloudSharded);
        await using var client = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(
            $"{redis.ConnectionString},connectTimeout=30000,asyncTimeout=30000");
        using var locks = Open(redis.ConnectionString);
        await using var session = await locks.OpenSessionAsync(LongDuration);
        var lease = await session.Mutex("order").AcquireAsync(TimeSpan.Zero);
        var transaction = client.GetDatabase().CreateTransaction();
        _ = transaction.StringSetAsync("{order}:state", "paid");

        await lease.GuardAsync(transaction);

        (await transaction.ExecuteAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Session_is_lost_when_its_server_gains_slots_and_keeps_its_locks_until_it_is_closed()
    {
        await using var redis = await VendorRedis.StartAsync(VendorProfile.RedisCloudSharded);

        // The process first connects directly to one shard, where it detects no hash slots.
        await using var proxy = TcpProxy.Start(redis.Primaries[0].Port);
        using var locks = Open(proxy.Endpoint);
        using var others = Open(redis.ConnectionString);
        var session = await locks.OpenSessionAsync(LongDuration);
        ILockLease[] leases = [await session.Mutex("closed").AcquireAsync(TimeSpan.Zero), await session.Mutex("forced").AcquireAsync(TimeSpan.Zero)];

        // The shard that has these locks reports that the session key is missing.
        foreach (var distributedLock in new[] { others.Mutex("closed"), others.WriteLock("closed"), others.AllOf("closed", "forced") })
            (await Should.ThrowAsync<LockUnavailableException>(async () => await distributedLock.AcquireAsync(LongDuration)))
                .Message.ShouldContain("before the server had hash slots");
        (await others.Administration.ListAllAsync().CountAsync()).ShouldBe(2);
        (await others.Administration.ForceReleaseAsync("forced")).ShouldNotBeNull();

        // Switch the process to the sharded endpoint.
        proxy.ServerPort = redis.Port;
        proxy.DropConnections();
        await Eventually.BecomesTrueAsync(() => locks.IsGrantingAsync(), "the process has detected the hash slots");

        await session.Lost.WaitForCancellationAsync();
        await leases[0].Lost.WaitForCancellationAsync();
        (await Should.ThrowAsync<LockLostException>(async () => await session.Mutex("other").TryAcquireAsync())).Message.ShouldContain("hash slots");
        await session.DisposeAsync();
        await Eventually.BecomesTrueAsync(async () => await others.Administration.FindAsync("closed") is null, "the lock is released");
        await using var newSession = await locks.OpenSessionAsync(LongDuration);
        await newSession.AllOf(newSession.Mutex("closed"), newSession.Mutex("forced")).AcquireAsync(TimeSpan.Zero);
    }

    private static RedisLockProvider Open(string connectionString) =>
        Providers.Open(connectionString, options => options.OperationDeadline = TimeSpan.FromSeconds(30));
}
