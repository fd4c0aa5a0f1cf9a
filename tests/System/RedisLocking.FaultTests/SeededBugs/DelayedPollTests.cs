using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.SeededBugs;

/// <summary>A poll that arrives after its waiter has timed out must not create a new queue entry.</summary>
public sealed class DelayedPollTests
{
    private const string QueueKey = $"{SeededRun.Key}:queue";

    // Identifies a poll by ARGV[4] and ARGV[5] of ask.lua, which are "0" and "1000" in RESP encoding.
    private const string PollArguments = "$1\r\n0\r\n$4\r\n1000\r\n";

    [Fact]
    public async Task Checker_detects_a_delayed_poll_that_rejoins_the_queue()
    {
        // Make the script treat a waiter that has no queue entry as if it were queued.
        var bug = new RequestRewriter(
            "    return { 0, 0, 0 }\n  end\n  place = math.floor(tonumber(score))",
            "    score = '1'\n  end\n  place = math.floor(tonumber(score))");

        (await RunAsync(bug)).ShouldBe(["nothing is left in Redis"]);
    }

    [Fact]
    public async Task Delayed_poll_causes_no_violation_with_the_unmodified_script() => (await RunAsync(bug: null)).ShouldBeEmpty();

    private static async Task<IEnumerable<string>> RunAsync(RequestRewriter? bug)
    {
        await using var run = await SeededRun.StartAsync(TimeSpan.FromSeconds(30), bug);
        await using var holder = run.OpenDirectly();
        var lease = (await run.TryAcquireAsync("a", holder, TimeSpan.Zero))!;
        DetainedRequest delayedPoll;
        await using (var waiter = run.OpenThroughProxy())
        {
            // Connect first, so that connecting doesn't consume the wait.
            await waiter.Administration.FindAsync("warm-up");
            var waiting = run.TryAcquireAsync("b", waiter, TimeSpan.FromSeconds(3));
            await Eventually.BecomesTrueAsync(async () => (await run.Server.CliAsync("ZCARD", QueueKey)).Number == 1, "the other caller is waiting");

            // A waiter polls again when a keep-alive finds that the lock isn't marked as having waiters. Writing the plain lease ID removes that mark.
            delayedPoll = run.Network.DetainNextRequestContaining(PollArguments);
            await run.Server.CliAsync("SET", SeededRun.Key, lease.LeaseId, "PX", "30000");
            await delayedPoll.Caught.WithTestTimeout();
            (await waiting).ShouldBeNull();

            // Wait for the waiter to leave the queue. On a busy machine, the provider could otherwise close before it reconnects and leave its entry behind.
            await Eventually.BecomesTrueAsync(async () => (await run.Server.CliAsync("ZCARD", QueueKey)).Number == 0, "the waiter left the queue");
        }

        // Wait until Redis has seen the disconnect, so that it doesn't treat the new queue entry as belonging to a live process.
        await Eventually.BecomesTrueAsync(async () => await CountOtherSubscribersAsync(run, lease) == 0, "the other provider has disconnected");
        await delayedPoll.DeliverAsync().WithTestTimeout();
        await run.ReleaseAsync(lease);
        return await run.CheckHistoryAsync(expectNoKeys: true);
    }

    private static async Task<int> CountOtherSubscribersAsync(SeededRun run, ILockLease lease)
    {
        const string Channel = "locks:wake:";

        // Each provider has a wake channel that ends with its random ID. The "forced" channel is shared, so it isn't counted.
        var channels = await run.Server.CliAsync("PUBSUB", "CHANNELS", $"{Channel}*");
        return channels.Texts.Select(channel => channel![Channel.Length..])
            .Count(process => process != "forced" && !lease.LeaseId.Contains(process, StringComparison.Ordinal));
    }
}
