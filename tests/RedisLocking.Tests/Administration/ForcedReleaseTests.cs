using RedisLocking.Tests.DetachedLeases;
using RedisLocking.Tests.Permits;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Administration;

/// <summary>Tests which holders are notified of a forced release, which waiters acquire the lock, and which keys are left unchanged.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class ForcedReleaseTests : DedicatedRedisTestBase
{
    private const string Name = "document:42";
    private const string Key = "locks:{document:42}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    // Renewals occur every 20 minutes, so a holder that detects the loss sooner must have been notified.
    private static readonly TimeSpan Ttl = TimeSpan.FromHours(1);

    private Peer _administrator = null!;
    private Peer _peer = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _administrator = DisposeAfterTest(await Peer.OpenAsync(Server));
        _peer = DisposeAfterTest(await Peer.OpenAsync(Server, configure: options => options.Ttl = Ttl));
    }

    [Theory]
    [MemberData(nameof(LockKindData.AllKinds), MemberType = typeof(LockKindData))]
    public async Task Holder_is_notified_of_a_forced_release_before_its_next_renewal(string kind)
    {
        var lease = await _peer.Locks.CreateLock(kind, Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var forced = (await _administrator.Locks.Administration.ForceReleaseAsync(Name).WithTestTimeout()).ShouldNotBeNull();

        forced.Holders.ShouldHaveSingleItem().LeaseId.ShouldBe(lease.LeaseId);
        forced.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
        await lease.Lost.WaitForCancellationAsync();
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("an administrator force-released the lock");
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        await Server.UntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task Forced_release_notifies_every_process_attached_to_a_detached_lease()
    {
        var lease = await _peer.Locks.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(Ttl).WithTestTimeout();
        await using var here = await _peer.Locks.Attach(handle).HoldAsync().WithTestTimeout();
        await using var there = await _administrator.Locks.Attach(handle).HoldAsync().WithTestTimeout();

        await _administrator.Locks.Administration.ForceReleaseAsync(Name).WithTestTimeout();

        await here.Lost.WaitForCancellationAsync();
        await there.Lost.WaitForCancellationAsync();
        (await _peer.Locks.Attach(handle).CheckAsync().WithTestTimeout()).ShouldBeNull();
        await Should.ThrowAsync<LockLostException>(() => _peer.Locks.Attach(handle).HoldAsync().WithTestTimeout());
    }

    [Theory]
    [MemberData(nameof(LockKindData.AllKinds), MemberType = typeof(LockKindData))]
    public async Task Waiters_acquire_the_lock_after_a_forced_release_and_ignore_its_notification(string kind)
    {
        var lease = await _peer.Locks.CreateLock(kind, Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = _peer.Locks.CreateConflictingLock(kind, Name).AcquireAsync(LongWait).AsTask();
        var other = _administrator.Locks.CreateConflictingLock(kind, Name).AcquireAsync(LongWait).AsTask();

        // A waiter for a mutex that its own process holds waits in the local queue, so it has no queue entry in Redis.
        await Server.UntilQueuedAsync(Key, entries: kind == "mutex" ? 1 : 2);

        var forced = (await _administrator.Locks.Administration.ForceReleaseAsync(Name).WithTestTimeout()).ShouldNotBeNull();

        await lease.Lost.WaitForCancellationAsync();
        var firstServed = await Task.WhenAny(waiting, other).WithTestTimeout();
        var secondServed = firstServed == waiting ? other : waiting;
        foreach (var next in new[] { firstServed, secondServed })
        {
            await using var nextLease = await next.WithTestTimeout();
            nextLease.FencingToken.ShouldBeGreaterThan(forced.FencingToken);
            nextLease.ThrowIfLost();
        }

        await lease.DisposeAsync();
        await Server.UntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task Forced_release_notifies_all_readers_and_reports_at_most_MaxHolders_of_them()
    {
        var readers = await Task.WhenAll(
            Enumerable.Range(0, 120).Select(_ => _peer.Locks.ReadLock(Name).AcquireAsync(TimeSpan.Zero).AsTask())).WithTestTimeout();

        var forced = (await _administrator.Locks.Administration.ForceReleaseAsync(Name).WithTestTimeout()).ShouldNotBeNull();

        forced.Holders.Count.ShouldBe(ILockAdministration.MaxHolders);
        foreach (var reader in readers)
        {
            await reader.Lost.WaitForCancellationAsync();
            await reader.DisposeAsync();
        }

        await Server.UntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task Forced_release_leaves_a_key_that_is_not_a_lock_unchanged()
    {
        await Server.CliAsync("SET", Key, "foreign");
        (await Should.ThrowAsync<LockUnavailableException>(() => _administrator.Locks.Administration.ForceReleaseAsync(Name).WithTestTimeout()))
            .Name.Value.ShouldBe(Name);
        await Should.ThrowAsync<LockUnavailableException>(() => _administrator.Locks.Administration.FindAsync(Name).WithTestTimeout());

        await Server.CliAsync("DEL", Key);
        await Server.CliAsync("HSET", Key, "field", "foreign");
        await Should.ThrowAsync<LockUnavailableException>(() => _administrator.Locks.Administration.ForceReleaseAsync(Name).WithTestTimeout());
        await Should.ThrowAsync<LockUnavailableException>(() => _administrator.Locks.Administration.FindAsync(Name).WithTestTimeout());
        (await Server.CliAsync("HGET", Key, "field")).Text.ShouldBe("foreign");
    }
}
