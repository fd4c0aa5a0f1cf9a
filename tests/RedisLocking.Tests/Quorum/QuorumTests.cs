using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Quorum;

/// <summary>Tests mutexes that are granted by a majority of five Redis servers.</summary>
[Tier.System]
public sealed class QuorumTests
{
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Quorum_mutex_is_exclusive_and_its_tokens_increase()
    {
        await using var servers = await FiveServers.StartAsync();
        var first = servers.Open();
        var second = servers.Open();
        var last = default(FencingToken);
        for (var round = 0; round < 20; round++)
        {
            var holder = round % 2 == 0 ? first : second;
            var other = round % 2 == 0 ? second : first;
            var lease = await holder.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

            (await other.Mutex("order:42").TryAcquireAsync(TimeSpan.Zero).WithTestTimeout()).ShouldBeNull();
            lease.FencingToken.ShouldBeGreaterThan(last);
            last = lease.FencingToken;
            (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        }
    }

    [Fact]
    public async Task Quorum_waiter_in_another_process_acquires_the_mutex_after_a_release()
    {
        await using var servers = await FiveServers.StartAsync();
        var lease = await servers.Open().Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = servers.Open().Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Eventually.BecomesTrueAsync(() => HasQueueAsync(servers, "locks:{order:42}:queue"), "the waiter is queued");

        await lease.ReleaseAsync().WithTestTimeout();

        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Quorum_release_in_another_logical_database_does_not_wake_a_waiter()
    {
        await using var servers = await FiveServers.StartAsync(initialized: false);
        var staging = Open(database: 1);
        var production = Open(database: 2);
        var productionWaiterLocks = Open(database: 2);
        await staging.InitializeAsync();
        await production.InitializeAsync();
        var stagingLease = await staging.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var productionLease = await production.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var stagingWaiter = Open(database: 1).Mutex("order:42").AcquireAsync(LongWait).AsTask();
        var productionWaiter = productionWaiterLocks.Mutex("order:42").AcquireAsync(LongWait).AsTask();

        // Allow time for both callers to start waiting.
        await Task.Delay(TimeSpan.FromSeconds(1));

        await stagingLease.ReleaseAsync().WithTestTimeout();
        await (await stagingWaiter.WithTestTimeout()).DisposeAsync();
        productionWaiter.IsCompleted.ShouldBeFalse();
        productionLease.ThrowIfLost();

        await productionLease.ReleaseAsync().WithTestTimeout();
        await using var next = await productionWaiter.WithTestTimeout();

        RedisQuorumLockProvider Open(int database) =>
            servers.Open(options => options.Quorum = [.. options.Quorum.Select(server => $"{server},defaultDatabase={database}")]);
    }

    [Fact]
    public async Task Exactly_one_concurrent_caller_acquires_the_quorum_mutex()
    {
        await using var servers = await FiveServers.StartAsync();
        var processes = Enumerable.Range(0, 5).Select(_ => servers.Open()).ToArray();
        foreach (var process in processes)
            await (await process.Mutex("warm-up").AcquireAsync(LongWait).WithTestTimeout()).DisposeAsync();

        for (var round = 0; round < 20; round++)
        {
            var leases = await Task.WhenAll(
                processes.Select(process => process.Mutex($"user:{round}").TryAcquireAsync(TimeSpan.Zero).AsTask())).WithTestTimeout();

            var winner = leases.OfType<ILockLease>().ShouldHaveSingleItem();
            await winner.DisposeAsync();
        }
    }

    [Fact]
    public async Task Quorum_mutex_works_while_two_of_five_servers_are_down()
    {
        await using var servers = await FiveServers.StartAsync();
        var first = servers.Open();
        var second = servers.Open();
        await servers.Servers[0].KillAsync();
        await servers.Servers[3].KillAsync();

        var lease = await first.Mutex("order:42", new LeaseOptions { Ttl = TimeSpan.FromSeconds(5) }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = second.Mutex("order:42").AcquireAsync(LongWait).AsTask();

        // Wait for longer than the TTL, so that the three remaining servers must renew the lease.
        await Task.Delay(TimeSpan.FromSeconds(7));
        lease.ThrowIfLost();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Acquire_fails_and_held_leases_are_lost_while_three_of_five_servers_are_down()
    {
        await using var servers = await FiveServers.StartAsync();
        var locks = servers.Open(options => options.OperationDeadline = TimeSpan.FromSeconds(8));
        var ttl = TimeSpan.FromSeconds(3);
        var lease = await locks.Mutex("order:42", new LeaseOptions { Ttl = ttl }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        foreach (var server in servers.Servers[..3])
            await server.KillAsync();

        await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("order:43").AcquireAsync(TimeSpan.Zero).AsTask()).WithTestTimeout();
        await lease.Lost.WaitForCancellationAsync();
    }

    [Fact]
    public async Task Server_that_restarts_empty_does_not_vote_until_the_hold_off_expires()
    {
        await using var servers = await FiveServers.StartAsync();
        var locks = servers.Open(options =>
        {
            options.RestartHoldOff = TimeSpan.FromSeconds(5);
            options.Ttl = TimeSpan.FromSeconds(5);
        });
        await using var before = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await servers.Servers[1].KillAsync();
        await servers.Servers[1].RestartAsync();

        // The hold-off starts with the first vote that reaches the server. Until the client has reconnected, the other servers decide without it.
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                await using var lease = await locks.Mutex("order:43").AcquireAsync(TestTimeouts.ServerCall).WithTestTimeout();
                var keys = await servers.Servers[1].GetKeysAsync();
                keys.ShouldNotContain("locks:{order:43}");
                return keys.Contains("locks:token:held-off");
            },
            "the hold-off has started");

        await Eventually.BecomesTrueAsync(async () => (await servers.Servers[1].GetKeysAsync()).Contains("locks:token:member"), "the server is a member again");
        await using var after = await locks.Mutex("order:44").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        after.FencingToken.ShouldBeGreaterThan(before.FencingToken);
    }

    [Fact]
    public async Task Quorum_provider_throws_for_unsupported_features_and_a_TTL_above_the_hold_off()
    {
        await using var servers = await FiveServers.StartAsync(initialized: false);
        var locks = servers.Open();

        Should.Throw<NotSupportedException>(() => locks.ReadLock("catalog")).Message.ShouldContain("only mutexes");
        Should.Throw<NotSupportedException>(() => locks.WriteLock("catalog")).Message.ShouldContain("only mutexes");
        Should.Throw<NotSupportedException>(() => locks.Job("report")).Message.ShouldContain("only mutexes");
        Should.Throw<NotSupportedException>(() => locks.Semaphore("smtp", 5)).Message.ShouldContain("only mutexes");
        (await Should.ThrowAsync<NotSupportedException>(async () => await locks.OpenSessionAsync(TimeSpan.FromSeconds(5))))
            .Message.ShouldContain("only mutexes");
        Should.Throw<ArgumentException>(() => locks.Mutex("order:42", new LeaseOptions { Ttl = TimeSpan.FromHours(1) }))
            .Message.ShouldContain("RestartHoldOff");
    }

    // Check all servers, because a server that didn't vote for the holder has no lock to queue for.
    private static async Task<bool> HasQueueAsync(FiveServers servers, string key)
    {
        foreach (var server in servers.Servers)
        {
            if ((await server.GetKeysAsync()).Contains(key))
                return true;
        }

        return false;
    }
}
