using RedisLocking.TestSupport;
using RedisLocking.Tests.Waiting;

namespace RedisLocking.Tests.Scripting;

/// <summary>Verifies that on a slow network, a call doesn't wait for the reply to another call.</summary>
[Tier.System]
public sealed class FlushTests
{
    [Fact]
    public async Task After_many_slow_replies_a_call_is_sent_without_waiting_for_a_batch()
    {
        await using var server = await RedisServer.StartAsync();
        var time = new ManualTime();
        await using var peer = await Peer.OpenAsync(server, time: time);
        List<ILockLease> leases = [];

        // After 32 consecutive slow replies, the scheduler treats the network as slow.
        for (var round = 0; round < 32; round++)
        {
            peer.Network.HoldReplies();
            var slow = await StartAcquireAsync($"slow:{round}");
            time.Advance(TimeSpan.FromMilliseconds(1));
            peer.Network.PassReplies();
            leases.Add(await slow.WithTestTimeout());
        }

        // Four calls are sent immediately. The fifth would normally wait for three more calls or for a reply.
        peer.Network.HoldReplies();
        List<Task<ILockLease>> calls = [];
        for (var call = 0; call < 5; call++)
            calls.Add(await StartAcquireAsync($"order:{call}"));

        (await server.GetKeysAsync()).ShouldContain("locks:{order:4}");
        peer.Network.PassReplies();
        leases.AddRange(await Task.WhenAll(calls).WithTestTimeout());
        foreach (var lease in leases)
            await lease.DisposeAsync();

        async Task<Task<ILockLease>> StartAcquireAsync(string name)
        {
            var acquiring = peer.Locks.Mutex(name).AcquireAsync(TimeSpan.Zero).AsTask();
            await Eventually.BecomesTrueAsync(async () => (await server.CliAsync("EXISTS", $"locks:{{{name}}}")).Number == 1, $"Redis has granted {name}");
            return acquiring;
        }
    }
}
