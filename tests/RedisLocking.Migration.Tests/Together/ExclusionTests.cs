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
    public async Task Servers_on_DistributedLock(Deployment holder, Deployment other, bool exclude)
    {
        var name = $"medallion:{holder}:{other}";
        await using var one = await MigratingServer.StartAsync(redis.Server.ConnectionString, holder);
        await using var two = await MigratingServer.StartAsync(redis.Server.ConnectionString, other);
        var held = await one.Locks.AcquireLockAsync(name);

        await using (var refused = await two.Locks.TryAcquireLockAsync(name))
            (refused is null).ShouldBe(exclude);

        await held.DisposeAsync();
        await using var granted = await two.Locks.TryAcquireLockAsync(name);
        granted.ShouldNotBeNull();
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task Servers_on_RedLock_net(Deployment holder, Deployment other, bool exclude)
    {
        var name = $"redlock:{holder}:{other}";
        await using var one = await MigratingServer.StartAsync(redis.Server.ConnectionString, holder);
        await using var two = await MigratingServer.StartAsync(redis.Server.ConnectionString, other);
        var held = await one.RedLocks.CreateLockAsync(name, Expiry);
        held.IsAcquired.ShouldBeTrue();

        await using (var refused = await two.RedLocks.CreateLockAsync(name, Expiry))
            refused.IsAcquired.ShouldBe(!exclude);

        await held.DisposeAsync();
        await using var granted = await two.RedLocks.CreateLockAsync(name, Expiry);
        granted.IsAcquired.ShouldBeTrue();
    }

    [Fact]
    [Tier.System]
    public async Task An_error_of_the_old_library_is_an_outage_and_frees_our_lock()
    {
        await using var server = await RedisServer.StartAsync();
        await using var ours = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = Patience.ForCall });
        using var connection = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(server.ConnectionString + ",syncTimeout=500,asyncTimeout=500");
        var both = ours.TogetherWith(new Medallion.Threading.Redis.RedisDistributedSynchronizationProvider(connection.GetDatabase()));
        await server.KillAsync();

        var failure = await Should.ThrowAsync<LockUnavailableException>(async () => await both.Mutex("outage").TryAcquireAsync());

        failure.Message.ShouldStartWith("The old library failed to acquire lock 'outage': ");
        (await ours.Administration.FindAsync("outage")).ShouldBeNull();
    }
}
