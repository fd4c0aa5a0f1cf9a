using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that a holder or waiter whose process is paused or killed doesn't block other callers for long.</summary>
/// <remarks>The worker's commands are <c>acquire NAME WAIT_MS TTL_MS</c> and <c>campaign NAME VALUE TTL_MS</c>.</remarks>
[Tier.System]
public sealed class StoppedProcessTests(ITestOutputHelper output)
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Paused_first_waiter_misses_its_handoff_window_and_rejoins_the_queue_when_it_resumes()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);
        await using var c = await Peer.OpenAsync(server);
        await using var pausedWorker = await WorkerProcess.StartAsync(server);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await pausedWorker.SendAsync("acquire order:42 300000 30000");
        await server.UntilQueuedAsync(Key);
        var next = c.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await server.UntilQueuedAsync(Key, entries: 2);

        pausedWorker.Pause();
        var startedAt = TimeProvider.System.GetTimestamp();
        await holder.DisposeAsync();
        var lease = await next.WithTestTimeout();
        MeasureAndLog("served after", startedAt).ShouldBeLessThan(TimeSpan.FromSeconds(5));

        pausedWorker.Resume();
        var line = pausedWorker.NextLineAsync();
        await server.UntilQueuedAsync(Key);
        line.IsCompleted.ShouldBeFalse();
        lease.ThrowIfLost();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        ParseToken(await line).ShouldBeGreaterThan(lease.FencingToken);
        await pausedWorker.SendAsync("release");
        (await pausedWorker.NextLineAsync()).ShouldBe("released true");
    }

    [Fact]
    public async Task Paused_candidate_delays_the_next_leader_only_for_the_handoff_window()
    {
        await using var server = await RedisServer.StartAsync();
        await using var a = await Peer.OpenAsync(server);
        await using var c = await Peer.OpenAsync(server);
        await using var pausedWorker = await WorkerProcess.StartAsync(server);
        var leader = await a.Locks.Election("order:42").CampaignAsync("a").WithTestTimeout();
        await pausedWorker.SendAsync("campaign order:42 b 30000");
        await server.UntilQueuedAsync(Key);
        var next = c.Locks.Election("order:42").CampaignAsync("c").AsTask();
        await server.UntilQueuedAsync(Key, entries: 2);

        pausedWorker.Pause();
        var startedAt = TimeProvider.System.GetTimestamp();
        (await leader.ResignAsync().WithTestTimeout()).ShouldBeTrue();
        var successor = await next.WithTestTimeout();
        MeasureAndLog("led after", startedAt).ShouldBeLessThan(TimeSpan.FromSeconds(5));

        pausedWorker.Resume();
        await server.UntilQueuedAsync(Key);
        (await a.Locks.Election("order:42").GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull().Value.ShouldBe("c");
        (await successor.ResignAsync().WithTestTimeout()).ShouldBeTrue();
        ParseToken(await pausedWorker.NextLineAsync()).ShouldBeGreaterThan(successor.FencingToken);
    }

    [Fact]
    public async Task Killed_holder_blocks_the_lock_only_for_its_TTL()
    {
        await using var server = await RedisServer.StartAsync();
        await using var c = await Peer.OpenAsync(server);
        await using var killed = await WorkerProcess.StartAsync(server);
        await killed.SendAsync("acquire order:42 0 2000");
        var token = ParseToken(await killed.NextLineAsync());
        var next = c.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await server.UntilQueuedAsync(Key);

        await killed.KillAsync();
        var startedAt = TimeProvider.System.GetTimestamp();

        await using var lease = await next.WithTestTimeout();

        // Allow for the TTL of two seconds, plus five seconds for a busy machine.
        MeasureAndLog("served after", startedAt).ShouldBeLessThan(TimeSpan.FromSeconds(2 + 5));
        lease.FencingToken.ShouldBeGreaterThan(token);
    }

    [Fact]
    public async Task Holder_that_is_paused_past_its_TTL_detects_the_loss_when_it_resumes()
    {
        await using var server = await RedisServer.StartAsync();
        await using var c = await Peer.OpenAsync(server);
        await using var pausedWorker = await WorkerProcess.StartAsync(server);
        await pausedWorker.SendAsync("acquire order:42 0 2000");
        var token = ParseToken(await pausedWorker.NextLineAsync());
        pausedWorker.Pause();

        await using var lease = await c.Locks.Mutex("order:42").AcquireAsync(LongWait).WithTestTimeout();
        pausedWorker.Resume();

        (await pausedWorker.NextLineAsync()).ShouldBe("lost");
        await pausedWorker.SendAsync("release");
        (await pausedWorker.NextLineAsync()).ShouldBe("released false");
        lease.FencingToken.ShouldBeGreaterThan(token);
        (await server.CliAsync("GET", Key)).Text!.TrimEnd('+').ShouldBe(lease.LeaseId);
    }

    [Fact]
    public async Task Keys_expire_within_a_minute_when_all_holders_and_waiters_are_killed()
    {
        await using var server = await RedisServer.StartAsync();
        await using var holder = await WorkerProcess.StartAsync(server);
        await using var waiter = await WorkerProcess.StartAsync(server);
        await holder.SendAsync("acquire order:42 0 2000");
        ParseToken(await holder.NextLineAsync()).ShouldBeGreaterThan(default);
        await waiter.SendAsync("acquire order:42 300000 2000");
        await server.UntilQueuedAsync(Key);

        await waiter.KillAsync();
        await holder.KillAsync();

        await Eventually.BecomesTrueAsync(async () => (await server.GetKeysAsync()) is ["locks:token"], "only the counter is left", TimeSpan.FromMinutes(1));
    }

    private static FencingToken ParseToken(string line)
    {
        line.ShouldStartWith("granted ");
        return FencingToken.Parse(line["granted ".Length..], provider: null);
    }

    private TimeSpan MeasureAndLog(string label, long since)
    {
        var elapsed = TimeProvider.System.GetElapsedTime(since);
        output.WriteLine($"{label} {elapsed.TotalMilliseconds:0} ms");
        return elapsed;
    }
}
