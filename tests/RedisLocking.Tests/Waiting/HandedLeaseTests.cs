using RedisLocking.Leases;
using RedisLocking.Tests.DetachedLeases;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that a lease acquired through a handoff has the same guarantees as one acquired on a free lock.</summary>
[Tier.Redis]
public sealed class HandedLeaseTests : LostReplyTestBase
{
    private const string Key = "locks:{job}";

    [Theory]
    [Tier.System]
    [MemberData(nameof(LockKindData.AllKinds), MemberType = typeof(LockKindData))]
    public async Task Pause_right_after_a_handoff_does_not_lose_the_lease(string kind)
    {
        var time = new ManualTime();
        await using var next = await Peer.OpenAsync(Server, configure: options => options.Ttl = Ttl, time: time);
        await using var previous = await Peer.OpenAsync(Server, configure: HandoffWindows.UseExtended);
        var holder = await previous.Locks.CreateConflictingLock(kind, "job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = next.Locks.CreateLock(kind, "job").AcquireAsync(Ttl).AsTask();
        await Server.UntilQueuedAsync(Key);
        await holder.DisposeAsync();
        var lease = await waiting.WithTestTimeout();

        // Simulate a pause that is much longer than the handoff window, during which no request reaches Redis.
        next.Network.HoldRequests();
        time.Advance(Ttl / 4);

        lease.ThrowIfLost();
        (await Server.CliAsync("PTTL", Key)).Number.ShouldBeGreaterThan((long)Ttl.TotalMilliseconds / 2);
        next.Network.PassRequests();
        await lease.DisposeAsync();
    }

    [Theory]
    [InlineData("mutex")]
    [InlineData("permit")]
    public async Task Waiter_that_missed_its_turn_rejoins_at_the_head_of_the_queue(string kind)
    {
        await using var last = await Peer.OpenAsync(Server);
        var holder = await Others.Locks.CreateLock(kind, "job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var slow = Peer.Locks.CreateLock(kind, "job").AcquireAsync(Ttl).AsTask();
        await Peer.UntilJoinedAsync(kind: kind == "permit" ? "semaphore" : kind);
        var id = (await Server.UntilQueuedAsync(Key))[0];
        var behind = last.Locks.CreateLock(kind, "job").AcquireAsync(Ttl).AsTask();
        await Server.UntilQueuedAsync(Key, entries: 2);

        // Simulate an expired handoff window, after which the lock has gone to the next waiter.
        await Server.CliAsync("ZREM", $"{Key}:queue", id);

        (await Server.UntilQueuedAsync(Key, entries: 2))[0].ShouldContain(Peer.ProviderId);
        await holder.DisposeAsync();
        await Task.WhenAll(new[] { slow, behind }.Select(async waiting => await (await waiting).DisposeAsync())).WithTestTimeout();
    }

    [Fact]
    public async Task Entry_close_to_MaxHold_is_extended_before_it_is_passed_within_the_process()
    {
        var time = new ManualTime();
        var maxHold = TimeSpan.FromSeconds(10);
        await using var peer = await Peer.OpenAsync(Server, time: time, configure: options =>
        {
            options.MaxHold = maxHold;
            options.LocalPassBudget = maxHold;
        });
        var holder = await Others.Locks.Mutex("job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var first = peer.Locks.Mutex("job").AcquireAsync(Ttl).AsTask();
        var second = peer.Locks.Mutex("job").AcquireAsync(Ttl).AsTask();
        await peer.UntilJoinedAsync();
        await holder.DisposeAsync();
        var lease = await first.WithTestTimeout();
        time.Advance(maxHold * 0.9);

        await lease.DisposeAsync();

        await using var next = (RedisLease)await second.WithTestTimeout();
        (next.Entry.ExpiresAt - next.GrantedAt).ShouldBe(maxHold - LeaseClock.GetMargin(maxHold));
    }
}
