using System.Globalization;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Tests.Sessions;

/// <summary>Tests a process with a session that is killed or paused.</summary>
[Tier.System]
public sealed class SessionProcessTests(ITestOutputHelper output)
{
    private const int LockCount = 40;

    // The SESSION_LOCKS environment variable overrides the number of locks.
    private static readonly int LargeLockCount = int.Parse(Environment.GetEnvironmentVariable("SESSION_LOCKS") ?? "200", CultureInfo.InvariantCulture);

    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Locks_of_a_killed_process_go_to_their_waiters_in_order_when_its_session_expires()
    {
        await using var server = await RedisServer.StartAsync();
        await using var first = await Peer.OpenAsync(server);
        await using var second = await Peer.OpenAsync(server);
        await using var killed = await WorkerProcess.StartAsync(server);
        var tokens = await HoldAsync(killed);

        var firstWaiters = Enumerable.Range(0, LockCount).Select(number => first.Locks.Mutex($"order:{number}").AcquireAsync(LongWait).AsTask()).ToArray();
        for (var number = 0; number < LockCount; number++)
            await server.UntilQueuedAsync($"locks:{{order:{number}}}");
        var secondWaiters = Enumerable.Range(0, LockCount).Select(number => second.Locks.Mutex($"order:{number}").AcquireAsync(LongWait).AsTask()).ToArray();
        for (var number = 0; number < LockCount; number++)
            await server.UntilQueuedAsync($"locks:{{order:{number}}}", entries: 2);

        await killed.KillAsync();
        var startedAt = TimeProvider.System.GetTimestamp();

        var leases = await Task.WhenAll(firstWaiters).WithTestTimeout();
        MeasureAndLog("all served after", startedAt).ShouldBeLessThan(Ttl + TimeSpan.FromSeconds(5));
        secondWaiters.ShouldAllBe(waiting => !waiting.IsCompleted);
        leases.Min(lease => lease.FencingToken).ShouldBeGreaterThan(tokens.Max());
        foreach (var lease in leases)
            await lease.DisposeAsync();
        var last = await Task.WhenAll(secondWaiters).WithTestTimeout();
        for (var number = 0; number < LockCount; number++)
        {
            last[number].FencingToken.ShouldBeGreaterThan(leases[number].FencingToken);
            await last[number].DisposeAsync();
        }

        await Eventually.BecomesTrueAsync(async () => (await server.GetKeysAsync()) is ["locks:token"], "only the counter is left");
    }

    [Fact]
    public async Task All_locks_of_a_killed_process_are_free_one_second_after_its_session_TTL()
    {
        await using var server = await RedisServer.StartAsync();
        await using var peer = await Peer.OpenAsync(server);
        await using var killed = await WorkerProcess.StartAsync(server);
        await HoldAsync(killed, LargeLockCount);

        await killed.KillAsync();
        await Task.Delay(Ttl + TimeSpan.FromSeconds(1));

        // Try each lock only once.
        await Parallel.ForEachAsync(Enumerable.Range(0, LargeLockCount), new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (number, _) =>
        {
            var lease = (await peer.Locks.Mutex($"order:{number}").TryAcquireAsync(CancellationToken.None)).ShouldNotBeNull();
            await lease.DisposeAsync();
        });
    }

    [Fact]
    public async Task Process_paused_past_its_session_TTL_loses_all_locks_and_does_not_affect_their_next_holders()
    {
        await using var server = await RedisServer.StartAsync();
        await using var peer = await Peer.OpenAsync(server);
        await using var pausedWorker = await WorkerProcess.StartAsync(server);
        var tokens = await HoldAsync(pausedWorker);
        pausedWorker.Pause();

        var leases = new ILockLease[LockCount];
        for (var number = 0; number < LockCount; number++)
            leases[number] = await peer.Locks.Mutex($"order:{number}").AcquireAsync(LongWait).WithTestTimeout();
        pausedWorker.Resume();

        for (var number = 0; number < LockCount; number++)
            (await pausedWorker.NextLineAsync()).ShouldBe("lost");
        await pausedWorker.SendAsync("release");
        for (var number = 0; number < LockCount; number++)
            (await pausedWorker.NextLineAsync()).ShouldBe("released false");

        // The lost session can't acquire another lock.
        await pausedWorker.SendAsync("acquire order:99 0 0 session");
        (await pausedWorker.NextLineAsync()).ShouldBe("lost");
        for (var number = 0; number < LockCount; number++)
        {
            leases[number].FencingToken.ShouldBeGreaterThan(tokens[number]);
            leases[number].ThrowIfLost();
            (await server.CliAsync("GET", $"locks:{{order:{number}}}")).Text.ShouldBe(leases[number].LeaseId);
        }
    }

    /// <summary>Makes the worker open a session and acquire the specified number of locks in it. Returns their fencing tokens.</summary>
    private static async Task<FencingToken[]> HoldAsync(WorkerProcess worker, int locks = LockCount)
    {
        await worker.SendAsync($"session {Ttl.TotalMilliseconds:0}");
        (await worker.NextLineAsync()).ShouldBe("opened");
        var tokens = new FencingToken[locks];
        for (var number = 0; number < locks; number++)
        {
            await worker.SendAsync($"acquire order:{number} 0 0 session");
            var line = await worker.NextLineAsync();
            line.ShouldStartWith("granted ");
            tokens[number] = FencingToken.Parse(line["granted ".Length..], provider: null);
        }

        return tokens;
    }

    private TimeSpan MeasureAndLog(string label, long since)
    {
        var elapsed = TimeProvider.System.GetElapsedTime(since);
        output.WriteLine($"{label} {elapsed.TotalMilliseconds:0} ms");
        return elapsed;
    }
}
