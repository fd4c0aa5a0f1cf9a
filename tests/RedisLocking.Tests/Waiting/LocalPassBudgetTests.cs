using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that passing a lock within a process doesn't starve other processes.</summary>
[Tier.System]
public sealed class LocalPassBudgetTests(RedisServerFixture redis, ITestOutputHelper output)
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private readonly string _prefix = Providers.NewPrefix();

    private RedisServer Server => redis.Server;

    private string Key => $"{_prefix}:{{order:42}}";

    [Fact]
    public async Task Without_a_pass_budget_two_processes_take_turns()
    {
        await using var a = await OpenAsync(TimeSpan.Zero);
        await using var b = await OpenAsync(TimeSpan.Zero);
        var holder = await a.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var served = new List<Peer>();
        var waiters = Enumerable.Range(0, 12).Select(index => AcquireAndReleaseAsync(index % 2 == 0 ? a : b)).ToArray();
        await Server.UntilQueuedAsync(Key);

        await holder.DisposeAsync();
        await Task.WhenAll(waiters).WithTestTimeout();

        served.ShouldBe(Enumerable.Range(0, 12).Select(turn => turn % 2 == 0 ? b : a));
        a.CountHandoffs("local").ShouldBe(0);
        b.CountHandoffs("local").ShouldBe(0);

        async Task AcquireAndReleaseAsync(Peer peer)
        {
            await using var lease = await peer.Locks.Mutex("order:42").AcquireAsync(LongWait);
            served.Add(peer);

            // Except on the last turn, end the turn only after the other process, which is served next, has rejoined the queue.
            if (served.Count < 12)
                await Server.UntilQueuedAsync(Key);
        }
    }

    [Fact]
    public async Task Process_is_served_while_64_workers_of_another_process_keep_acquiring_the_lock()
    {
        await using var busy = await OpenAsync(budget: null);
        await using var other = await OpenAsync(budget: null);
        using var stop = new CancellationTokenSource();
        var acquisitions = 0;
        var workers = Enumerable.Range(0, 64).Select(_ => Task.Run(LoopAsync)).ToArray();
        await Eventually.BecomesTrueAsync(() => Volatile.Read(ref acquisitions) > 64, "the workers loop");
        var maxWait = TimeSpan.Zero;
        for (var round = 0; round < 20; round++)
        {
            var startedAt = TimeProvider.System.GetTimestamp();
            await using var lease = await other.Locks.Mutex("order:42").AcquireAsync(LongWait).WithTestTimeout();
            var waited = TimeProvider.System.GetElapsedTime(startedAt);
            if (waited > maxWait)
                maxWait = waited;
        }

        await stop.CancelAsync();
        await Task.WhenAll(workers).WithTestTimeout();
        output.WriteLine($"waited {maxWait.TotalMilliseconds:0} ms at most, during {acquisitions} competing acquisitions");
        maxWait.ShouldBeLessThan(TimeSpan.FromSeconds(5));

        async Task LoopAsync()
        {
            while (!stop.IsCancellationRequested)
            {
                await using var lease = await busy.Locks.Mutex("order:42").AcquireAsync(LongWait);
                acquisitions++;
            }
        }
    }

    private Task<Peer> OpenAsync(TimeSpan? budget) =>
        Peer.OpenAsync(Server, _prefix, options => options.LocalPassBudget = budget ?? options.LocalPassBudget);
}
