using Medallion.Threading;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

[Tier.System]
public sealed class StallTests
{
    private static readonly TimeSpan Wait = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Adapter_waits_survive_a_Redis_pause_longer_than_the_operation_deadline()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = server.ConnectionString });
        var provider = new DistributedSynchronizationProvider(locks);
        using var factory = new DistributedLockFactory(locks);

        // Acquire a lock first, so that the provider is connected before the pause.
        await using var connected = await factory.CreateLockAsync("connected", Wait, Wait, TimeSpan.Zero);
        await using var reader = await provider.AcquireUpgradeableReadLockAsync("shelf", Wait);

        // Pause Redis for 3.5 seconds. The default operation deadline is 2 seconds.
        await server.CliAsync("CLIENT", "PAUSE", "3500");
        var acquiringRedLock = factory.CreateLockAsync("red", Wait, Wait, Wait);
        var upgrading = reader.UpgradeToWriteLockAsync(Wait).AsTask();
        var handles = await Task.WhenAll(
            provider.AcquireLockAsync("mutex", Wait).AsTask(),
            provider.AcquireReadLockAsync("reader", Wait).AsTask(),
            provider.AcquireWriteLockAsync("writer", Wait).AsTask(),
            provider.AcquireSemaphoreAsync("permit", 2, Wait).AsTask(),
            Task.Factory.StartNew(
                () => provider.AcquireLock("blocking", Wait), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        await upgrading;

        await using var redLock = await acquiringRedLock;
        redLock.IsAcquired.ShouldBeTrue();
        handles.ShouldAllBe(handle => !handle.HandleLostToken.IsCancellationRequested);
        await Task.WhenAll(handles.Select(handle => handle.DisposeAsync().AsTask()));
    }
}
