using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Testing;
using RedLockNet;

namespace RedisLocking.Migration.Tests;

[Tier.Unit]
public sealed class RegistrationTests
{
    private const string UnreachableRedis = "127.0.0.1:1";

    [Fact]
    public async Task AddDistributedLockProviders_registers_every_provider_interface()
    {
        await using var services = new ServiceCollection().AddTestLocking().AddDistributedLockProviders().BuildServiceProvider();

        await using var handle = await services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("a");
        await using var reader = await services.GetRequiredService<IDistributedReaderWriterLockProvider>().AcquireReadLockAsync("b");
        await using var upgradeable = await services.GetRequiredService<IDistributedUpgradeableReaderWriterLockProvider>().AcquireUpgradeableReadLockAsync("b");
        await using var permit = await services.GetRequiredService<IDistributedSemaphoreProvider>().AcquireSemaphoreAsync("c", 5);

        services.GetRequiredService<TestLocks>().Held.Select(name => name.Value).ShouldBe(["a", "b", "b/upgradeable", "b", "c"]);
    }

    [Fact]
    public async Task AddRedLockFactory_registers_the_factory_interface()
    {
        await using var services = new ServiceCollection().AddTestLocking().AddRedLockFactory().BuildServiceProvider();

        await using var redLock = await services.GetRequiredService<IDistributedLockFactory>().CreateLockAsync("a", TimeSpan.FromSeconds(30));

        services.GetRequiredService<TestLocks>().Held.ShouldBe(["a"]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public async Task Call_without_a_retry_time_fails_immediately_when_the_default_wait_is_zero(int waitSeconds)
    {
        await using var services = new ServiceCollection().AddTestLocking().AddRedLockFactory(TimeSpan.Zero).BuildServiceProvider();
        using var otherHolder = services.GetRequiredService<TestLocks>().Hold("a");

        var factory = services.GetRequiredService<IDistributedLockFactory>();
        var acquiring = factory.CreateLockAsync("a", TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(waitSeconds), retryTime: TimeSpan.Zero);

        acquiring.IsCompleted.ShouldBeTrue();
        (await acquiring).Status.ShouldBe(RedLockStatus.Conflicted);
    }

    [Fact]
    public async Task TogetherWith_makes_the_registered_provider_acquire_both_locks()
    {
        using var old = new TestLocks();
        await using var services = new ServiceCollection()
            .AddInMemoryLocking()
            .TogetherWith(_ => (IDistributedLockProvider)new DistributedSynchronizationProvider(old))
            .AddDistributedLockProviders()
            .BuildServiceProvider();

        await using (await services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("a"))
        {
            old.Held.ShouldBe(["a"]);
            (await services.GetRequiredService<ILockAdministration>().FindAsync("a")).ShouldNotBeNull();
        }

        old.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task TogetherWith_preserves_the_service_key_and_the_administration_service()
    {
        using var old = new TestLocks();
        await using var services = new ServiceCollection()
            .AddRedisLocks(configure: options => options.ConnectionString = UnreachableRedis)
            .AddKeyedRedisLocking("billing", UnreachableRedis)
            .TogetherWith(_ => (IDistributedLockFactory)new DistributedLockFactory(old))
            .BuildServiceProvider();

        // TogetherWith wraps only the provider that was registered last.
        services.GetRequiredService<ILockProvider>().ShouldBeOfType<RedisLockProvider>();
        services.GetRequiredKeyedService<ILockProvider>("billing").ShouldNotBeOfType<RedisLockProvider>();
        services.GetRequiredService<ILockAdministration>().ShouldNotBeNull();
        services.GetRequiredKeyedService<ILockAdministration>("billing").ShouldNotBeNull();
    }

    [Fact]
    public async Task TogetherWith_preserves_the_idempotency_store()
    {
        using var old = new TestLocks();
        await using var services = new ServiceCollection()
            .AddRedisLocks(configure: options => options.ConnectionString = UnreachableRedis)
            .TogetherWith(_ => (IDistributedLockFactory)new DistributedLockFactory(old))
            .BuildServiceProvider();

        services.GetRequiredService<IAnswerStore>().ShouldNotBeNull();
    }

    [Fact]
    public async Task Container_disposes_the_old_factory_of_TogetherWith()
    {
        using var old = new TestLocks();
        var factory = new DistributedLockFactory(old);
        await using (var services = new ServiceCollection().AddTestLocking().TogetherWith(_ => factory).BuildServiceProvider())
        {
            await using var lease = await services.GetRequiredService<ILockProvider>().Mutex("a").AcquireAsync(TimeSpan.Zero);
            old.Held.ShouldBe(["a"]);
        }

        await Should.ThrowAsync<ObjectDisposedException>(() => factory.CreateLockAsync("a", TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public void TogetherWith_throws_when_no_provider_is_registered() =>
        Should.Throw<InvalidOperationException>(() => new ServiceCollection().TogetherWith(_ => new DistributedLockFactory(new TestLocks())))
            .Message.ShouldBe("No ILockProvider is registered. Call TogetherWith after AddRedisLocks.");
}
