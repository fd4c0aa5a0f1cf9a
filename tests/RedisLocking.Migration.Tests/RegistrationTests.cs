using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Testing;
using RedLockNet;

namespace RedisLocking.Migration.Tests;

[Tier.Unit]
public sealed class RegistrationTests
{
    [Fact]
    public async Task One_line_registers_every_provider_of_DistributedLock()
    {
        await using var services = new ServiceCollection().AddTestLocking().AddDistributedLockProviders().BuildServiceProvider();

        await using var handle = await services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("a");
        await using var reader = await services.GetRequiredService<IDistributedReaderWriterLockProvider>().AcquireReadLockAsync("b");
        await using var upgradeable = await services.GetRequiredService<IDistributedUpgradeableReaderWriterLockProvider>().AcquireUpgradeableReadLockAsync("b");
        await using var place = await services.GetRequiredService<IDistributedSemaphoreProvider>().AcquireSemaphoreAsync("c", 5);

        services.GetRequiredService<TestLocks>().Held.Select(name => name.Value).ShouldBe(["a", "b", "b/upgradeable", "b", "c"]);
    }

    [Fact]
    public async Task One_line_registers_the_factory_of_RedLock_net()
    {
        await using var services = new ServiceCollection().AddTestLocking().AddRedLockFactory().BuildServiceProvider();

        await using var redLock = await services.GetRequiredService<IDistributedLockFactory>().CreateLockAsync("a", TimeSpan.FromSeconds(30));

        services.GetRequiredService<TestLocks>().Held.ShouldBe(["a"]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public async Task With_a_default_wait_of_0_a_call_without_a_wait_or_a_retry_is_refused_at_once(int wait)
    {
        await using var services = new ServiceCollection().AddTestLocking().AddRedLockFactory(TimeSpan.Zero).BuildServiceProvider();
        using var somebodyElse = services.GetRequiredService<TestLocks>().Hold("a");

        var factory = services.GetRequiredService<IDistributedLockFactory>();
        var refused = factory.CreateLockAsync("a", TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(wait), retryTime: TimeSpan.Zero);

        refused.IsCompleted.ShouldBeTrue();
        (await refused).Status.ShouldBe(RedLockStatus.Conflicted);
    }

    [Fact]
    public async Task TogetherWith_lets_the_registered_provider_take_both_locks()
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
    public async Task TogetherWith_keeps_the_key_and_the_administration_of_locks_in_Redis()
    {
        using var old = new TestLocks();
        await using var services = new ServiceCollection()
            .AddRedisLocking("127.0.0.1:1")
            .AddKeyedRedisLocking("billing", "127.0.0.1:1")
            .TogetherWith(_ => (IDistributedLockFactory)new DistributedLockFactory(old))
            .BuildServiceProvider();

        services.GetRequiredService<ILockProvider>().ShouldBeOfType<RedisLockProvider>();
        services.GetRequiredKeyedService<ILockProvider>("billing").ShouldNotBeOfType<RedisLockProvider>();
        services.GetRequiredService<ILockAdministration>().ShouldNotBeNull();
        services.GetRequiredKeyedService<ILockAdministration>("billing").ShouldNotBeNull();
    }

    [Fact]
    public async Task TogetherWith_keeps_the_store_of_answers()
    {
        using var old = new TestLocks();
        await using var services = new ServiceCollection()
            .AddRedisLocking("127.0.0.1:1")
            .TogetherWith(_ => (IDistributedLockFactory)new DistributedLockFactory(old))
            .BuildServiceProvider();

        services.GetRequiredService<IAnswerStore>().ShouldNotBeNull();
    }

    [Fact]
    public async Task TogetherWith_lets_the_container_dispose_the_old_factory()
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
    public void TogetherWith_without_a_provider_says_what_is_missing() =>
        Should.Throw<InvalidOperationException>(() => new ServiceCollection().TogetherWith(_ => new DistributedLockFactory(new TestLocks())))
            .Message.ShouldBe("No ILockProvider is registered. Call TogetherWith after AddRedisLocks.");
}
