using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Verifies that leases expose their TTL, which the database uses as the timeout of an idle transaction.</summary>
[Tier.Redis]
public sealed class LeaseTtlTests
{
    private static readonly TimeSpan ShortTtl = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData("redis")]
    [InlineData("memory")]
    [InlineData("test")]
    public async Task Lease_reports_its_TTL_and_a_multi_lock_lease_reports_the_shortest(string provider)
    {
        await using var redis = provider == "redis" ? await RedisServer.StartAsync() : null;
        var services = new ServiceCollection();
        if (redis is not null)
            services.AddRedisLocks(configure: options => UseServer(options, redis));
        else if (provider == "memory")
            services.AddInMemoryLocking();
        else
            services.AddTestLocking();
        await using var root = services.BuildServiceProvider();
        var locks = root.GetRequiredService<ILockProvider>();

        await using var lease = await locks.AllOf(locks.Mutex("a"), locks.Mutex("b", new LeaseOptions { Ttl = ShortTtl })).AcquireAsync(TimeSpan.Zero);

        lease.Parts[0].Ttl.ShouldBe(LeaseOptions.DefaultTtl);
        lease.Parts[1].Ttl.ShouldBe(ShortTtl);
        lease.Ttl.ShouldBe(ShortTtl);
    }

    private static void UseServer(RedisLockOptions options, RedisServer redis)
    {
        options.ConnectionString = redis.ConnectionString;
        options.OperationDeadline = TestTimeouts.ServerCall;
    }
}
