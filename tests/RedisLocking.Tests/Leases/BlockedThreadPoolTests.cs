using System.Globalization;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Tests.Leases;

/// <summary>Verifies that a process with an exhausted thread pool either renews its leases or detects their loss in time.</summary>
[Tier.System]
public sealed class BlockedThreadPoolTests
{
    // The safety margin is a fraction of the TTL. It must exceed the scheduling delays that the worker's PauseDetector ignores.
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BlockDuration = TimeSpan.FromSeconds(25);

    [Fact]
    public async Task Provider_with_a_library_managed_client_renews_leases_and_signals_losses_while_the_thread_pool_is_blocked()
    {
        await using var server = await RedisServer.StartAsync();
        await using var worker = await StartAsync(server, "own");
        await Eventually.BecomesTrueAsync(async () => HasSpareClient((await server.CliAsync("CLIENT", "LIST")).Text!), "the client for renewals is connected");
        await BlockAsync(worker);

        // The worker holds "two" as part of the multi-lock that it reports as "both".
        await server.CliAsync("DEL", "locks:{run}", "locks:{two}");

        var lost = new List<string>();

        // The worker prints "lost NAME TIMESTAMP PAUSE" for each lost lease, and then "ended".
        for (var line = await worker.NextLineAsync(); line != "ended"; line = await worker.NextLineAsync())
            lost.Add(line.Split(' ')[1]);

        lost.ShouldBe(["run", "both", "limited"], ignoreOrder: true);
    }

    [Fact]
    public async Task Holder_whose_client_needs_the_thread_pool_detects_its_loss_before_the_next_caller_acquires_the_lock()
    {
        await using var server = await RedisServer.StartAsync();
        await using var worker = await StartAsync(server, "given");
        await BlockAsync(worker);
        await using var locks = Providers.Open(server);

        Dictionary<string, long> acquiredAt = [];
        foreach (var name in new[] { "kept", "run", "one" })
        {
            await using var next = await locks.Mutex(name).AcquireAsync(BlockDuration);

            // The worker holds "one" as part of a multi-lock, whose loss it reports as "both".
            acquiredAt[name == "one" ? "both" : name] = TimeProvider.System.GetTimestamp();
        }

        Dictionary<string, long> lostAt = [];
        Dictionary<string, TimeSpan> workerPauses = [];
        while (lostAt.Count < 4)
        {
            var line = await worker.NextLineAsync();
            if (line.Split(' ') is not ["lost", var name, var at, var pause])
                break;
            lostAt[name] = long.Parse(at, CultureInfo.InvariantCulture);
            workerPauses[name] = TimeSpan.Parse(pause, CultureInfo.InvariantCulture);
        }
        foreach (var (name, at) in acquiredAt)
            TimeProvider.System.GetElapsedTime(at, lostAt[name]).ShouldBeLessThan(workerPauses[name], name);
    }

    private static Task<WorkerProcess> StartAsync(RedisServer server, string client) =>
        WorkerProcess.StartAsync(server, "starved", client, FormatMilliseconds(Ttl), FormatMilliseconds(BlockDuration));

    private static async Task BlockAsync(WorkerProcess worker)
    {
        await worker.SendAsync("block");
        (await worker.NextLineAsync()).ShouldBe("blocked");
    }

    // The spare client is the last of three connections, and has been idle for at least a second since its handshake.
    private static bool HasSpareClient(string clientList)
    {
        var clients = clientList.Split('\n').Where(client => client.Contains(" name=RedisLocking ", StringComparison.Ordinal)).ToArray();
        return clients is [_, _, var spare] && !spare.Contains(" idle=0 ", StringComparison.Ordinal);
    }

    private static string FormatMilliseconds(TimeSpan time) => time.TotalMilliseconds.ToString(CultureInfo.InvariantCulture);
}
