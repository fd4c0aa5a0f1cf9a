using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Leases;

/// <summary>Verifies that short outages and blocking application code don't cost a holder its lease.</summary>
[Tier.System]
public sealed class LossTests
{
    private static readonly TimeSpan ShortTtl = TimeSpan.FromSeconds(1.5);

    [Fact]
    public async Task Lease_survives_an_outage_that_is_shorter_than_the_TTL()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(
            server,
            options =>
            {
                options.Ttl = TimeSpan.FromSeconds(12);
                options.OperationDeadline = TimeSpan.FromSeconds(2);
            });
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        // A renewal is due at 4 s, times out at 6 s, and is then retried every 400 ms.
        server.Pause();
        await Task.Delay(TimeSpan.FromSeconds(6.5));
        server.Resume();
        await Task.Delay(TimeSpan.FromSeconds(6));

        lease.Lost.IsCancellationRequested.ShouldBeFalse();
        (await lease.ReleaseAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Blocking_Lost_callback_does_not_delay_other_leases()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server);
        await locks.WarmUpAsync();
        var otherTtl = TimeSpan.FromSeconds(4.5);
        await using var other = await locks.Mutex("other", new LeaseOptions { Ttl = otherTtl }).AcquireAsync(TimeSpan.Zero);
        var blocked = await locks.Mutex("blocked", new LeaseOptions { Ttl = ShortTtl }).AcquireAsync(TimeSpan.Zero);
        using var unblock = new ManualResetEventSlim();
        await using var registration = blocked.Lost.Register(() => unblock.Wait(TimeSpan.FromSeconds(30)));

        // One lease is lost and its callback blocks. The other lease remains valid for a full TTL after that only if it's renewed.
        await server.CliAsync("DEL", "locks:{blocked}");
        await Eventually.BecomesTrueAsync(() => blocked.Lost.IsCancellationRequested, "the deleted lease is lost");
        await Task.Delay(otherTtl);

        other.ThrowIfLost();
        (await other.ReleaseAsync()).ShouldBeTrue();
        unblock.Set();
    }

    [Fact]
    public async Task Code_that_blocks_after_an_acquire_does_not_hold_up_other_calls()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server);
        await using var lease = await locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
        using var unblock = new ManualResetEventSlim();
        var isBlocking = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        // Use another thread, because a reply that arrives before the await would block the test thread.
        var blocking = Task.Run(BlockAfterAcquireAsync);
        await isBlocking.Task.WithTestTimeout();

        await using (var other = await locks.Mutex("c").AcquireAsync(TimeSpan.Zero).AsTask().WaitAsync(TimeSpan.FromSeconds(20)))
        {
            other.ThrowIfLost();
        }

        unblock.Set();
        await blocking;

        async Task BlockAfterAcquireAsync()
        {
            await using var held = await locks.Mutex("b").AcquireAsync(TimeSpan.Zero);
            isBlocking.SetResult();
            unblock.Wait(TimeSpan.FromSeconds(30)).ShouldBeTrue();
        }
    }
}
