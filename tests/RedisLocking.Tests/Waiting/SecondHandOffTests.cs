using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Tests a promoted replica that missed an acquisition and still has the holder's entry in the queue.</summary>
[Tier.Redis]
public sealed class SecondHandOffTests
{
    private const string Key = "locks:{order:42}";

    [Theory]
    [InlineData("mutex")]
    [InlineData("write")]
    public async Task Holder_that_receives_a_second_handoff_of_its_lock_has_lost_its_lease(string kind)
    {
        await using var server = await RedisServer.StartAsync();
        await using var other = await Peer.OpenAsync(server);
        await using var next = await Peer.OpenAsync(server);
        await using var holder = await Peer.OpenAsync(server, time: new ManualTime());
        var previousLease = await AcquireAsync(other, kind);
        var waiting = AcquireAsync(holder, kind);
        await holder.UntilJoinedAsync(kind: kind);
        await previousLease.DisposeAsync();
        await using var lease = await waiting;

        // Simulate the promoted replica: the lock is free, and the holder's entry is back in the queue when the next holder releases.
        await server.CliAsync("DEL", Key);
        var interimLease = await AcquireAsync(other, kind);
        var behind = AcquireAsync(next, kind);
        await next.UntilJoinedAsync(kind: kind);
        await server.CliAsync("ZADD", Key + ":queue", "0.5", lease.LeaseId);
        await interimLease.DisposeAsync();

        await Eventually.BecomesTrueAsync(() => lease.Lost.IsCancellationRequested, "the holder was notified");
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        await using var last = await behind;
    }

    private static Task<ILockLease> AcquireAsync(Peer peer, string kind)
    {
        var requested = kind == "mutex" ? peer.Locks.Mutex("order:42") : peer.Locks.WriteLock("order:42");
        return requested.AcquireAsync(TimeSpan.FromMinutes(5)).WithTestTimeout();
    }
}
