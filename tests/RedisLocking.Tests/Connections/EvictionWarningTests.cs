using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Verifies that a server that can evict a held lock is reported in the log and in health checks.</summary>
[Tier.Redis]
public sealed class EvictionWarningTests : IDisposable
{
    private const string Advice = "Set maxmemory-policy to noeviction.";

    private readonly RecordedLog _log = new(LogLevel.Warning);

    public void Dispose() => _log.Dispose();

    [Theory]
    [NotOnGarnet]
    [InlineData("volatile-lru", "100mb", true)]
    [InlineData("allkeys-lru", "100mb", true)]
    [InlineData("volatile-lru", "0", false)]
    [InlineData("noeviction", "100mb", false)]
    public async Task Eviction_policy_causes_a_warning_only_if_there_is_a_memory_limit(string policy, string limit, bool warns)
    {
        await using var server = await StartAsync(policy, limit);
        await using (var locks = Open(server.ConnectionString))
        {
            await locks.AcquireAndReleaseAsync();

            if (warns)
            {
                (await UntilWarnedAsync(locks)).ShouldBe(
                    $"Redis has the maxmemory-policy {policy} at {server.Endpoint}. "
                    + $"When its memory is full, it can evict a lock that is held, and grant it to a second holder. {Advice}");
            }
            else
            {
                (await GetEvictionWarningAsync(locks)).ShouldBeNull();
            }
        }

        _log.Count(Advice).ShouldBe(warns ? 1 : 0);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Eviction_warning_is_reported_if_the_server_hides_its_memory_limit()
    {
        await using var server = await StartAsync("volatile-lru", "0");

        // The proxy renames the maxmemory field in INFO replies, so the provider can't detect that the server has no limit.
        await using var proxy = ReplyEdits.StartProxy(server.Port, ("\nmaxmemory:", "\nsomething:"));
        await using var locks = Open(proxy.Endpoint);

        await locks.AcquireAndReleaseAsync();

        await UntilWarnedAsync(locks);
    }

    [Fact]
    [Tier.System]
    public async Task Restarted_server_is_checked_again_and_each_eviction_policy_is_logged_once()
    {
        await using var server = await RedisServer.StartAsync();
        await using (var locks = Open(server.ConnectionString))
        {
            await locks.AcquireAndReleaseAsync();
            foreach (var policy in (string[])["volatile-lru", "noeviction", "volatile-lru"])
            {
                await server.RestartAsync("--maxmemory", "100mb", "--maxmemory-policy", policy);
                var expectsWarning = policy != "noeviction";
                await Eventually.BecomesTrueAsync(
                    async () =>
                    {
                        var hasWarning = await GetEvictionWarningAsync(locks) is not null;
                        return hasWarning == expectsWarning;
                    },
                    $"{policy} is detected");
            }
        }

        _log.Count(Advice).ShouldBe(1);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Eviction_warning_is_cleared_after_the_policy_is_corrected()
    {
        var time = new ManualTime();
        await using var server = await StartAsync("volatile-lru", "100mb");
        await using var locks = Providers.Open(server, time: time);
        await locks.AcquireAndReleaseAsync();
        await UntilWarnedAsync(locks);

        await server.CliAsync("CONFIG", "SET", "maxmemory-policy", "noeviction");

        // The result of the eviction check is cached for 30 seconds.
        time.Advance(TimeSpan.FromSeconds(30));

        (await GetEvictionWarningAsync(locks).WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    [NotOnGarnet]
    public async Task Eviction_check_ignores_a_rejected_INFO_command()
    {
        await using var server = await StartAsync("volatile-lru", "100mb");
        await server.SkipWithoutChannelRulesAsync();
        await server.CliAsync("ACL", "SETUSER", "locks", "on", ">secret", "~*", "&*", "+@all", "-info");
        await using (var locks = Open($"{server.Endpoint},user=locks,password=secret"))
        {
            await locks.AcquireAndReleaseAsync();
            (await GetEvictionWarningAsync(locks)).ShouldBeNull();
        }

        _log.Lines.ShouldBeEmpty();
    }

    [Fact]
    [NotOnGarnet]
    public async Task Eviction_check_works_on_an_application_client_without_AllowAdmin()
    {
        await using var server = await StartAsync("volatile-lru", "100mb");
        await using var application = await ConnectionMultiplexer.ConnectAsync(server.ConnectionString);
        await using var locks = new RedisLockProvider(application, new RedisLockOptions { OperationDeadline = Clients.LongDeadline });

        await locks.AcquireAndReleaseAsync();

        await UntilWarnedAsync(locks);
    }

    [Fact]
    [Tier.System]
    public async Task Eviction_check_covers_Cluster_primaries_but_not_replicas()
    {
        await using var cluster = await RedisCluster.StartAsync();
        var seed = await cluster.GetPrimaryAsync(0);
        var primary = await cluster.GetPrimaryAsync(RedisCluster.Slots - 1);
        foreach (var node in (RedisServer[])[primary, await cluster.GetReplicaAsync(seed)])
        {
            await node.CliAsync("CONFIG", "SET", "maxmemory", "100mb");
            await node.CliAsync("CONFIG", "SET", "maxmemory-policy", "volatile-lru");
        }

        await using var locks = Open(seed.Endpoint);
        await locks.AcquireAndReleaseAsync();

        (await UntilWarnedAsync(locks)).ShouldContain($"volatile-lru at {primary.Endpoint}. ");
    }

    [Fact]
    [Tier.System]
    public async Task Eviction_check_covers_each_server_of_a_quorum()
    {
        await using var first = await RedisServer.StartAsync();
        await using var second = await RedisServer.StartAsync();
        await using var third = await StartAsync("allkeys-lru", "100mb");
        var options = new RedisLockOptions { Quorum = [first.Endpoint, second.Endpoint, third.Endpoint], OperationDeadline = Clients.LongDeadline };
        await using var locks = new RedisQuorumLockProvider(options);

        await locks.InitializeAsync();

        (await UntilWarnedAsync(locks)).ShouldContain($"allkeys-lru at {third.Endpoint}. ");
    }

    private static Task<RedisServer> StartAsync(string policy, string limit) =>
        RedisServer.StartAsync(new RedisServerOptions { ExtraArguments = ["--maxmemory", limit, "--maxmemory-policy", policy] });

    private static Task<string?> GetEvictionWarningAsync(ILockProvider locks) => ProviderFeatures.From(locks).GetWarningAsync(CancellationToken.None);

    private static async Task<string> UntilWarnedAsync(ILockProvider locks)
    {
        string? warning = null;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                warning = await GetEvictionWarningAsync(locks);
                return warning is not null;
            },
            "there is a warning");
        return warning!;
    }

    private RedisLockProvider Open(string connectionString) =>
        new(new RedisLockOptions { ConnectionString = connectionString, OperationDeadline = Clients.LongDeadline }, loggerFactory: _log);
}
