using RedisLocking.Tests.Permits;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Tests.MultiLocks;

/// <summary>Tests two locks that are requested in opposite orders.</summary>
[Tier.System]
public sealed class AllOfInProcessesTests(ITestOutputHelper output)
{
    private const int Processes = 4;
    private const int Rounds = 50;

    private static readonly TimeSpan RunDuration = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan HoldTime = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Thirty_two_workers_in_four_processes_finish_without_a_deadlock()
    {
        await using var server = await RedisServer.StartAsync();
        var processes = await Task.WhenAll(Enumerable.Range(0, Processes).Select(_ => WorkerProcess.StartAsync(server)));
        var workers = await Task.WhenAll(
            processes.Select((process, index) => LoopingWorker.StartLoopAsync(process, "allof:a:b", seed: index * 100, tasks: 8, RunDuration, HoldTime, Ttl)));
        try
        {
            // A worker finishes only when all its tasks have finished, which shows that there's no deadlock.
            var histories = await Task.WhenAll(workers.Select(worker => worker.GetHistoryAsync()));

            var intervals = histories.SelectMany(history => history).ToArray();
            histories.ShouldAllBe(history => history.Count >= 8);
            intervals.ShouldBeExclusive(_ => true);
            output.WriteLine($"{intervals.Length} acquisitions of both locks");
            await server.UntilNothingIsLeftAsync();
        }
        finally
        {
            await Task.WhenAll(workers.Select(worker => worker.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    public async Task At_least_one_of_the_concurrent_callers_that_do_not_wait_acquires_both_locks()
    {
        await using var server = await RedisServer.StartAsync();
        var peers = await Task.WhenAll(Enumerable.Range(0, Processes).Select(_ => Peer.OpenAsync(server)));
        try
        {
            for (var round = 0; round < Rounds; round++)
            {
                var leases = await Task.WhenAll(
                    Enumerable.Range(0, 2 * Processes).Select(caller => Task.Run(() => TryAcquireBothAsync(peers[caller / 2], caller)))).WithTestTimeout();

                leases.ShouldContain(lease => lease != null);
                foreach (var lease in leases.OfType<ILockLease>())
                    await lease.DisposeAsync();
            }
        }
        finally
        {
            await Task.WhenAll(peers.Select(peer => peer.DisposeAsync().AsTask()));
        }
    }

    private static Task<ILockLease?> TryAcquireBothAsync(Peer peer, int caller)
    {
        var both = caller % 2 == 0 ? peer.Locks.AllOf("a", "b") : peer.Locks.AllOf("b", "a");
        return both.TryAcquireAsync().AsTask();
    }
}
