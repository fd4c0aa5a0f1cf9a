using RedisLocking.TestSupport;
using RedisLocking.Tests.Waiting;

namespace RedisLocking.Tests.Scripting;

/// <summary>Verifies that on a slow network, a call doesn't wait for the reply to another call.</summary>
[Tier.System]
public sealed class FlushTests
{
    [Fact]
    public async Task After_many_slow_answers_a_call_that_would_wait_for_a_batch_is_sent()
    {
        await using var server = await RedisServer.StartAsync();
        var time = new ManualTime();
        await using var peer = await Peer.OpenAsync(server, time: time);
        List<ILockLease> leases = [];
        for (var answer = 0; answer < 32; answer++)
        {
            peer.Network.HoldReplies();
            var slow = await AcquireUnansweredAsync($"slow:{answer}");
            time.Advance(TimeSpan.FromMilliseconds(1));
            peer.Network.PassReplies();
            leases.Add(await slow.WithPatience());
        }

        // Four calls are sent immediately. The fifth would normally wait for three more calls or for a reply.
        peer.Network.HoldReplies();
        List<Task<ILockLease>> calls = [];
        for (var call = 0; call < 5; call++)
            calls.Add(await AcquireUnansweredAsync($"order:{call}"));

        (await server.KeysAsync()).ShouldContain("locks:{order:4}");
        peer.Network.PassReplies();
        leases.AddRange(await Task.WhenAll(calls).WithPatience());
        foreach (var lease in leases)
            await lease.DisposeAsync();

        async Task<Task<ILockLease>> AcquireUnansweredAsync(string name)
        {
            var acquiring = peer.Locks.Mutex(name).AcquireAsync(TimeSpan.Zero).AsTask();
            await Eventually.BecomesTrueAsync(async () => (await server.CliAsync("EXISTS", $"locks:{{{name}}}")).Number == 1, $"Redis has granted {name}");
            return acquiring;
        }
    }
}
