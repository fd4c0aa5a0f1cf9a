using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>Tests a semaphore that is shared by eight processes, which are killed one after another.</summary>
[Tier.System]
public sealed class SemaphoreInProcessesTests(ITestOutputHelper output)
{
    private const int Processes = 8;
    private const int Permits = 3;

    private static readonly TimeSpan RunDuration = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HoldTime = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(2);

    [Fact]
    public async Task Killed_holders_block_their_permits_only_for_the_TTL_and_the_limit_is_never_exceeded()
    {
        await using var server = await RedisServer.StartAsync();
        await using var peer = await Peer.OpenAsync(server);
        var workers = (await Task.WhenAll(Enumerable.Range(1, Processes).Select(number => StartAsync(server, seed: number)))).ToList();
        var seed = Processes;
        var killed = new List<LoopingWorker>();
        try
        {
            var random = new Random(6);
            var startedAt = TimeProvider.System.GetTimestamp();
            while (TimeProvider.System.GetElapsedTime(startedAt) < RunDuration)
            {
                await Task.Delay(random.Next(200, 600), TestContext.Current.CancellationToken);
                var index = random.Next(Processes);
                await workers[index].KillAsync();
                killed.Add(workers[index]);
                seed++;
                workers[index] = await StartAsync(server, seed);
            }

            await Task.WhenAll(workers.Select(worker => worker.KillAsync()));
            var killedAt = TimeProvider.System.GetTimestamp();
            await ShouldRecoverAllPermitsAsync(peer, killedAt);

            var histories = await Task.WhenAll(killed.Concat(workers).Select(worker => worker.GetHistoryAsync()));
            var leases = histories.SelectMany(history => history).ToArray();
            output.WriteLine($"{killed.Count} killed, {leases.Length} leases, {leases.GetMaxConcurrentHolders()} concurrently");
            leases.GetMaxConcurrentHolders().ShouldBeInRange(1, Permits);
            leases.Select(held => held.Token).ShouldBeUnique();
            await Eventually.BecomesTrueAsync(
                async () => (await server.GetKeysAsync()) is ["locks:token"], "only the counter is left", TimeSpan.FromMinutes(1));
        }
        finally
        {
            await Task.WhenAll(killed.Concat(workers).Select(worker => worker.DisposeAsync().AsTask()));
        }
    }

    // On an idle machine, this takes less than the TTL plus one second.
    private async Task ShouldRecoverAllPermitsAsync(Peer peer, long since)
    {
        var leases = await Task.WhenAll(
            Enumerable.Range(0, Permits).Select(_ => peer.Locks.Semaphore("smtp", Permits).AcquireAsync(TimeSpan.FromMinutes(5)).AsTask())).WithTestTimeout();
        var elapsed = TimeProvider.System.GetElapsedTime(since);
        output.WriteLine($"all permits were back after {elapsed.TotalMilliseconds:0} ms");
        elapsed.ShouldBeLessThan(Ttl + TimeSpan.FromSeconds(10));
        foreach (var lease in leases)
            (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    private static Task<LoopingWorker> StartAsync(RedisServer server, int seed) =>
        LoopingWorker.StartAsync(server, $"semaphore:smtp:{Permits}", seed * 100, tasks: 2, TimeSpan.FromMinutes(10), HoldTime, Ttl);
}
