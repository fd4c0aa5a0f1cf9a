using RedisLocking.Core.Locks;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Connections;

/// <summary>Verifies that no lock is acquired on a server that evicts keys by TTL, frequency or chance.</summary>
[Tier.Redis]
public sealed class EvictionRejectionTests
{
    [Theory]
    [NotOnGarnet]
    [InlineData("volatile-ttl")]
    [InlineData("volatile-lfu")]
    [InlineData("allkeys-lfu")]
    [InlineData("volatile-random")]
    [InlineData("allkeys-random")]
    public async Task First_acquisition_is_rejected_with_the_name_of_the_setting(string policy)
    {
        await using var server = await StartAsync(policy);
        await using var locks = Open(server.ConnectionString);

        var error = await Should.ThrowAsync<LockUnavailableException>(() => locks.AcquireAndReleaseAsync());

        error.Message.ShouldContain($"maxmemory-policy {policy} at {server.Endpoint}");
        error.Message.ShouldContain("set maxmemory-policy to noeviction");
        (await server.CliAsync("DBSIZE")).Number.ShouldBe(0);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Every_type_of_lock_is_rejected()
    {
        await using var server = await StartAsync("volatile-ttl");
        await using var locks = Open(server.ConnectionString);
        IDistributedLock[] all = [locks.Mutex("a"), locks.Semaphore("b", 2), locks.AllOf("c", "d")];

        foreach (var distributedLock in all)
        {
            var error = await Should.ThrowAsync<LockUnavailableException>(async () => await distributedLock.AcquireAsync(Timeout.InfiniteTimeSpan));
            error.Message.ShouldContain("maxmemory-policy");
        }

        (await Should.ThrowAsync<LockUnavailableException>(async () => await locks.OpenSessionAsync())).Message.ShouldContain("maxmemory-policy");
    }

    [Theory]
    [NotOnGarnet]
    [InlineData("volatile-lru", "100mb")]
    [InlineData("allkeys-lru", "100mb")]
    [InlineData("volatile-ttl", "0")]
    public async Task Server_with_LRU_or_without_a_memory_limit_grants_locks(string policy, string limit)
    {
        await using var server = await StartAsync(policy, limit);
        await using var locks = Open(server.ConnectionString);

        await using var lease = await locks.Mutex("a").TryAcquireAsync();

        lease.ShouldNotBeNull();
    }

    [Fact]
    [NotOnGarnet]
    public async Task Server_that_denies_INFO_and_CONFIG_grants_locks()
    {
        await using var server = await StartAsync("volatile-ttl");
        await server.SkipWithoutChannelRulesAsync();
        await server.CliAsync("ACL", "SETUSER", "locks", "on", ">secret", "~*", "&*", "+@all", "-info", "-config");
        await using var locks = Open($"{server.Endpoint},user=locks,password=secret");

        await using var lease = await locks.Mutex("a").TryAcquireAsync();

        lease.ShouldNotBeNull();
    }

    [Fact]
    [NotOnGarnet]
    public async Task Changed_policy_applies_to_new_acquisitions_without_a_restart()
    {
        var time = new ManualTime();
        await using var server = await StartAsync("noeviction");
        await using var locks = Providers.Open(server, time: time);
        var held = await locks.Mutex("held", new LeaseOptions { Ttl = TimeSpan.FromHours(1) }).AcquireAsync(TimeSpan.Zero);

        // The health check reads the policy again after 30 seconds.
        await server.CliAsync("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu");
        time.Advance(TimeSpan.FromSeconds(30));
        (await ProviderFeatures.From(locks).GetWarningAsync(CancellationToken.None).WithTestTimeout()).ShouldNotBeNull();

        (await CanAcquireAsync(locks)).ShouldBeFalse();
        await held.DisposeAsync();
        (await server.CliAsync("EVAL", "return #redis.call('KEYS', '*{held}')", "0")).Number.ShouldBe(0);

        await server.CliAsync("CONFIG", "SET", "maxmemory-policy", "noeviction");
        time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.BecomesTrueAsync(() => CanAcquireAsync(locks), "the corrected policy is detected");
    }

    [Theory]
    [Tier.System]
    [InlineData("noeviction", true)]
    [InlineData("allkeys-lfu", false)]
    public async Task Quorum_needs_a_majority_of_servers_with_a_safe_policy(string secondPolicy, bool canAcquire)
    {
        await using var first = await StartAsync("noeviction");
        await using var second = await StartAsync(secondPolicy);
        await using var third = await StartAsync("allkeys-lfu");
        var options = new RedisLockOptions { Quorum = [first.Endpoint, second.Endpoint, third.Endpoint], OperationDeadline = Clients.LongDeadline };
        await using var locks = new RedisQuorumLockProvider(options);
        await locks.InitializeAsync();

        (await CanAcquireAsync(locks)).ShouldBe(canAcquire);
    }

    private static async Task<bool> CanAcquireAsync(ILockProvider locks)
    {
        try
        {
            await using var lease = await locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
            return true;
        }
        catch (LockUnavailableException error) when (error.Message.Contains("maxmemory-policy", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private static Task<RedisServer> StartAsync(string policy, string limit = "100mb") =>
        RedisServer.StartAsync(new RedisServerOptions { ExtraArguments = ["--maxmemory", limit, "--maxmemory-policy", policy] });

    private static RedisLockProvider Open(string connectionString) =>
        new(new RedisLockOptions { ConnectionString = connectionString, OperationDeadline = Clients.LongDeadline });
}
