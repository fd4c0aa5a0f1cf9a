using RedisLocking.Leases;
using RedisLocking.Tests.Waiting;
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
        var ttl = TimeSpan.FromMinutes(3);
        var time = new ManualTime();
        await using var server = await RedisServer.StartAsync();
        await using var peer = await Peer.OpenAsync(server, configure: options => options.Ttl = ttl, time: time);
        var lease = await peer.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var entry = ((RedisLease)lease).Entry;
        var firstExpiration = entry.ExpiresAt;

        // A renewal is due after a third of the TTL, and times out.
        server.Pause();
        time.Advance(ttl / 3);
        await time.AdvanceQuicklyUntilAsync(Eventually.BecomesTrueAsync(() => CountFailedRenewals() > 0, "a renewal has failed"));
        server.Resume();

        // A failed renewal is retried after at most a second.
        time.Advance(TimeSpan.FromSeconds(1));
        await time.AdvanceSlowlyUntilAsync(Eventually.BecomesTrueAsync(() => entry.ExpiresAt > firstExpiration, "the lease is renewed"));

        lease.Lost.IsCancellationRequested.ShouldBeFalse();
        (await time.AdvanceSlowlyUntilAsync(lease.ReleaseAsync().WithTestTimeout())).ShouldBeTrue();

        double CountFailedRenewals() => peer.Measured.Sum("redislocking.renewals", "redislocking.lock.kind=mutex redislocking.result=unavailable");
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
