using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Leases;

/// <summary>Verifies that leases with different TTLs are renewed in the same call.</summary>
[Tier.System]
public sealed class MixedTtlTests
{
    [Theory]
    [InlineData("mutex")]
    [InlineData("semaphore")]
    [InlineData("read")]
    public async Task Each_lease_of_a_batch_is_renewed_for_its_own_TTL(string kind)
    {
        await using var server = await RedisServer.StartAsync();
        var time = new ManualTime();
        await using var peer = await Peer.OpenAsync(server, time: time);
        var ttls = Enumerable.Range(0, 20).Select(number => TimeSpan.FromMinutes(600 + (10 * number))).ToList();
        List<ILockLease> leases = [];
        foreach (var (number, ttl) in ttls.Index())
        {
            leases.Add(await CreateLock(peer.Locks, kind, $"n{number}", new LeaseOptions { Ttl = ttl }).AcquireAsync(TimeSpan.Zero).WithTestTimeout());

            // Shorten the key's TTL to 10 minutes, so that a longer TTL shows that the lease was renewed.
            await server.CliAsync("PEXPIRE", $"locks:{{n{number}}}", "600000");
        }

        // Make every renewal due while replies are held back, so that the renewals are batched.
        peer.Network.HoldReplies();
        time.Advance(ttls[^1] / 3);
        peer.Network.PassReplies();

        foreach (var (number, ttl) in ttls.Index())
        {
            await Eventually.BecomesTrueAsync(async () => await GetRemainingTtlAsync() > TimeSpan.FromMinutes(10), $"lease {number} was renewed");
            (await GetRemainingTtlAsync()).ShouldBeInRange(ttl - TimeSpan.FromMinutes(5), ttl);

            async Task<TimeSpan> GetRemainingTtlAsync() => TimeSpan.FromMilliseconds((await server.CliAsync("PTTL", $"locks:{{n{number}}}")).Number);
        }

        await Eventually.BecomesTrueAsync(
            () => peer.Measured.Values("redislocking.call.locks", "redislocking.operation=renew").Any(locks => locks > 1), "renewals have shared a call");
        await Task.WhenAll(leases.Select(lease => lease.DisposeAsync().AsTask())).WithTestTimeout();
    }

    private static IDistributedLock CreateLock(RedisLockProvider locks, string kind, string name, LeaseOptions options) => kind switch
    {
        "mutex" => locks.Mutex(name, options),
        "semaphore" => locks.Semaphore(name, permits: 2, options),
        _ => locks.ReadLock(name, options),
    };
}
