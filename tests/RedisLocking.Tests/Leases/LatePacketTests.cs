using RedisLocking.Elections;
using RedisLocking.Leases;
using RedisLocking.Mutexes;
using RedisLocking.Permits;
using RedisLocking.Tests.DetachedLeases;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Leases;

/// <summary>Tests calls that reach Redis after the holder they were intended for has changed.</summary>
[Tier.Redis]
public sealed class LatePacketTests : LostReplyTestBase
{
    private const string Key = "locks:{job}";

    [Theory]
    [InlineData("mutex")]
    [InlineData("writer")]
    [InlineData("permit")]
    [InlineData("leader")]
    public async Task A_late_renewal_never_shortens_a_lease(string kind)
    {
        await using var lease = kind == "leader"
            ? await Peer.Locks.Election("job").CampaignAsync("me").WithTestTimeout()
            : await Peer.Locks.CreateLock(kind, "job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var entry = ((RedisLease)lease).Entry;
        string[] call = kind switch
        {
            "mutex" => [MutexScripts.Default.Renew.Text, "1", Key],
            "leader" => [ElectionScripts.For(holdOff: null).Renew.Text, "2", Key, $"{Key}:leader"],
            _ => [PermitScripts.Default.Renew.Text, "1", Key],
        };

        // Renew and pin with a TTL of one minute, which is shorter than the lease's. The last byte of the reply is 1 if the lease is held.
        (await Server.CliAsync(["EVAL", .. call, "60000", entry.Id])).Text.ShouldEndWith("\u0001");
        (await entry.Owner.PinAsync(entry, TimeSpan.FromMinutes(1)).WithTestTimeout()).ShouldBeTrue();

        var info = await Others.Locks.Administration.FindAsync("job").WithTestTimeout();
        (info!.Holders.ShouldHaveSingleItem().ExpiresIn > Ttl / 2).ShouldBeTrue();
    }

    [Theory]
    [Tier.System]
    [InlineData("mutex")]
    [InlineData("writer")]
    public async Task Delayed_forced_release_does_not_affect_a_later_holder(string kind)
    {
        var first = await Others.Locks.CreateLock(kind, "job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var late = Peer.Network.DetainNextRequestContaining(kind == "mutex" ? MutexScripts.Default.Force.Hash : PermitScripts.Default.Force.Hash);
        await Should.ThrowAsync<LockUnavailableException>(() => Peer.Locks.Administration.ForceReleaseAsync("job").WithTestTimeout());
        await first.DisposeAsync();
        var next = await Others.Locks.CreateLock(kind, "job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await late.DeliverAsync().WithTestTimeout();

        (await next.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    [NotOnGarnet]
    public async Task Delayed_handoff_message_for_a_reader_does_not_affect_its_upgrade()
    {
        var reader = await Peer.Locks.ReadLock("job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var writer = await reader.TryUpgradeAsync(TimeSpan.Zero).WithTestTimeout();
        var before = await Server.CountScriptsRunAsync();

        // A handoff message has the form "v1 TOKEN WINDOW_MS LEASE_ID LOCK_KEY".
        await Server.CliAsync("PUBLISH", Peer.WakeChannel, $"v1 {reader.FencingToken} 1000 {reader.LeaseId} {Key}");
        await Server.UntilScriptRunAsync(before);

        (await writer!.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Delayed_poll_does_not_unpin_the_lock()
    {
        await using var lease = (RedisLease)await Peer.Locks.Mutex("job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await lease.PinAsync().WithTestTimeout();

        // Run a poll for the holder's ID. Its arguments are the ID, TTL, token count, join mode (0 for a later poll), handoff window, wake channel prefix,
        // and queue TTL.
        await Server.CliAsync(
            "EVAL", MutexScripts.Default.Poll.Text, "3", Key, $"{Key}:queue", "locks:token", lease.LeaseId, "60000", "1", "0", "1000", "locks:wake:", "30000");

        // The trailing "+" shows that the lock is still pinned.
        (await Server.CliAsync("GET", Key)).Text.ShouldBe($"{lease.LeaseId}+");
    }
}
