using Medallion.Threading;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker.Migration;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests with the real libraries that all deployments exclude each other, except for the pair of old and new.</summary>
[Tier.Redis]
public sealed class ExclusionTests(RedisServerFixture redis)
{
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);

    public static TheoryData<Deployment, Deployment, bool> Pairs => new()
    {
        { Deployment.Old, Deployment.Both, true },
        { Deployment.Both, Deployment.Old, true },
        { Deployment.Both, Deployment.Both, true },
        { Deployment.Both, Deployment.New, true },
        { Deployment.New, Deployment.Both, true },
        { Deployment.Old, Deployment.New, false },
        { Deployment.New, Deployment.Old, false },
    };

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task DistributedLock_instances_exclude_the_same_or_an_adjacent_deployment(Deployment holder, Deployment other, bool exclude)
    {
        var name = $"medallion:{holder}:{other}";
        await using var holderInstance = await MigratingInstance.StartAsync(redis.Server.ConnectionString, holder);
        await using var otherInstance = await MigratingInstance.StartAsync(redis.Server.ConnectionString, other);
        var held = await holderInstance.Locks.AcquireLockAsync(name);

        await using (var contender = await otherInstance.Locks.TryAcquireLockAsync(name))
            (contender is null).ShouldBe(exclude);

        await held.DisposeAsync();
        await using var next = await otherInstance.Locks.TryAcquireLockAsync(name);
        next.ShouldNotBeNull();
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task RedLock_instances_exclude_the_same_or_an_adjacent_deployment(Deployment holder, Deployment other, bool exclude)
    {
        var name = $"redlock:{holder}:{other}";
        await using var holderInstance = await MigratingInstance.StartAsync(redis.Server.ConnectionString, holder);
        await using var otherInstance = await MigratingInstance.StartAsync(redis.Server.ConnectionString, other);
        var held = await holderInstance.RedLocks.CreateLockAsync(name, Expiry);
        held.IsAcquired.ShouldBeTrue();

        await using (var contender = await otherInstance.RedLocks.CreateLockAsync(name, Expiry))
            contender.IsAcquired.ShouldBe(!exclude);

        await held.DisposeAsync();
        await using var next = await otherInstance.RedLocks.CreateLockAsync(name, Expiry);
        next.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    [Tier.System]
    public async Task Old_library_failure_throws_LockUnavailableException_and_releases_the_RedisLocking_lock()
    {
        await using var server = await RedisServer.StartAsync();
        await using var inner = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = TestTimeouts.ServerCall });
        using var connection = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(server.ConnectionString + ",syncTimeout=500,asyncTimeout=500");
        var both = inner.TogetherWith(new Medallion.Threading.Redis.RedisDistributedSynchronizationProvider(connection.GetDatabase()));
        await server.KillAsync();

        var failure = await Should.ThrowAsync<LockUnavailableException>(async () => await both.Mutex("outage").TryAcquireAsync());

        failure.Message.ShouldStartWith("The old library failed to acquire lock 'outage': ");
        (await inner.Administration.FindAsync("outage")).ShouldBeNull();
    }
}
