using System.Globalization;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests <c>TogetherWith</c> with the real old libraries, which can't extend their locks while the thread pool is blocked.</summary>
[Tier.System]
public sealed class BlockedPoolTests
{
    private const int ExpiryMilliseconds = 12_000;

    [Fact]
    public async Task TogetherWith_leases_are_lost_before_the_old_locks_expire_when_the_pool_is_blocked()
    {
        await using var server = await RedisServer.StartAsync();
        await using var worker = await WorkerProcess.StartAsync(server, "migrate", "starved", ExpiryMilliseconds.ToString(CultureInfo.InvariantCulture));

        // Wait for one expiry, so that the leases depend on extensions by the time the pool is blocked.
        await Task.Delay(ExpiryMilliseconds);

        await worker.SendAsync("block");

        (await worker.NextLineAsync()).ShouldBe("blocked");

        // These are the keys of the old libraries. RedLock.net adds the prefix "redlock:" to the lock name.
        var expiredAt = await Task.WhenAll(WaitForExpiryAsync(server, "mutex"), WaitForExpiryAsync(server, "redlock:redlock")).WithTestTimeout();

        // For each lost lease, the worker prints "lost NAME TIMESTAMP PAUSE".
        Dictionary<string, long> lostAt = [];
        Dictionary<string, TimeSpan> workerPauses = [];
        string[] leaseNames = ["mutex", "reader", "writer", "permit", "redlock"];
        while (lostAt.Count < leaseNames.Length)
        {
            var line = await worker.NextLineAsync();
            if (line.Split(' ') is not ["lost", var name, var timestamp, var pause])
                break;

            lostAt[name] = long.Parse(timestamp, CultureInfo.InvariantCulture);
            workerPauses[name] = TimeSpan.Parse(pause, CultureInfo.InvariantCulture);
        }

        lostAt.Keys.ShouldBe(leaseNames, ignoreOrder: true);
        TimeProvider.System.GetElapsedTime(expiredAt[0], lostAt["mutex"]).ShouldBeLessThan(workerPauses["mutex"]);
        TimeProvider.System.GetElapsedTime(expiredAt[1], lostAt["redlock"]).ShouldBeLessThan(workerPauses["redlock"]);
    }

    private static async Task<long> WaitForExpiryAsync(RedisServer server, string key)
    {
        while (true)
        {
            var ttl = await server.CliAsync("PTTL", key);
            if (ttl.Number <= 0)
                return TimeProvider.System.GetTimestamp();

            await Task.Delay(TimeSpan.FromMilliseconds(ttl.Number));
        }
    }
}
