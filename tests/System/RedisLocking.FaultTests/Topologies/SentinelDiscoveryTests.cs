using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Tests the errors that occur when Sentinels can't identify a primary, and the configurations in which they can.</summary>
public sealed class SentinelDiscoveryTests(RedisWithSentinelsFixture fixture) : IClassFixture<RedisWithSentinelsFixture>
{
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(50);

    private RedisWithSentinels Redis => fixture.Redis;

    [Fact]
    public async Task Unknown_service_error_includes_the_service_name_and_the_Sentinels()
    {
        var message = await GetFailureMessageAsync(
            Redis.SentinelConnectionString.Replace($"serviceName={RedisWithSentinels.ServiceName}", "serviceName=payments", StringComparison.Ordinal));

        message.ShouldContain("do not monitor the service 'payments'");
        message.ShouldContain(Redis.Sentinels[0].Endpoint);
    }

    [Fact]
    public async Task Unreachable_Sentinels_are_listed_in_the_error()
    {
        const string unreachable = "127.0.0.1:1";

        var message = await GetFailureMessageAsync($"{unreachable},serviceName={RedisWithSentinels.ServiceName}");

        message.ShouldContain($"no Sentinel responds at {unreachable}");
    }

    [Fact]
    public async Task One_reachable_Sentinel_is_sufficient_and_can_be_specified_by_host_name()
    {
        var port = Redis.Sentinels[0].Port;

        // The first Sentinel address is unreachable.
        await using var locks = Topology.Open($"127.0.0.1:1,localhost:{port},serviceName={RedisWithSentinels.ServiceName}");

        await using var lease = await locks.Mutex("one-sentinel").AcquireAsync(LongWait);

        (await Redis.Primary.CliAsync("EXISTS", "locks:{one-sentinel}")).Number.ShouldBe(1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Password_is_used_for_the_servers_and_for_Sentinels_that_require_it(bool secureSentinels)
    {
        await using var redis = await RedisWithSentinels.StartAsync("correct-horse", secureSentinels);
        await using var locks = Topology.Open(redis.SentinelConnectionString);
        var lease = await locks.Mutex("secured").AcquireAsync(LongWait);

        // Wait for both replicas, so that the failover doesn't lose the writes so far.
        await redis.Primary.CliAsync("WAIT", "2", "30000");

        await redis.FailoverAsync();

        (await lease.ReleaseAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Failover_is_followed_if_the_Sentinel_reports_no_epoch()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var sentinel = ReplyEdits.StartProxy(redis.Sentinels[0].Port, ("config-epoch", "unknown-name"));
        await using var locks = Topology.Open($"{sentinel.Endpoint},serviceName={RedisWithSentinels.ServiceName}");
        await using var before = await locks.Mutex("before").AcquireAsync(LongWait);

        await redis.FailoverAsync();

        await using var after = await locks.Mutex("after").AcquireAsync(LongWait);
        (await redis.Primary.CliAsync("EXISTS", "locks:{after}")).Number.ShouldBe(1);
    }

    private static async Task<string> GetFailureMessageAsync(string connectionString)
    {
        await using var locks = new RedisLockProvider(new RedisLockOptions
        {
            ConnectionString = connectionString,
            OperationDeadline = TimeSpan.FromSeconds(4),
        });
        var exception = await Should.ThrowAsync<LockUnavailableException>(async () => await locks.Mutex("unreachable").TryAcquireAsync());
        return exception.Message;
    }
}

/// <summary>Provides a primary, replicas, and Sentinels that tests don't modify.</summary>
public sealed class RedisWithSentinelsFixture : IAsyncLifetime
{
    private RedisWithSentinels? _redis;

    public RedisWithSentinels Redis => _redis ?? throw new InvalidOperationException("The fixture was not initialized.");

    public async ValueTask InitializeAsync() => _redis = await RedisWithSentinels.StartAsync();

    public ValueTask DisposeAsync() => _redis?.DisposeAsync() ?? ValueTask.CompletedTask;
}
