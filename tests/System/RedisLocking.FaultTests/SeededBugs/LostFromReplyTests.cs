using RedisLocking.FaultTests.Campaigns;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.SeededBugs;

/// <summary>A lease's validity must be measured from before its request was sent. A holder that measures from the reply relies on it for too long.</summary>
public sealed class LostFromReplyTests
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task Checker_detects_a_lease_deadline_that_is_measured_from_the_reply() =>
        (await RunAsync(measuresFromReply: true)).ShouldBe(["one holder at a time"]);

    [Fact]
    public async Task Delayed_reply_causes_no_violation_with_the_real_lease_deadline() => (await RunAsync(measuresFromReply: false)).ShouldBeEmpty();

    // The reply is delayed by two seconds and later requests are held, so the lease expires in Redis one TTL after it was granted.
    private static async Task<IEnumerable<string>> RunAsync(bool measuresFromReply)
    {
        await using var run = await SeededRun.StartAsync(Ttl);
        await using var a = run.OpenThroughProxy();
        await using var b = run.OpenDirectly();

        // Connect and load the scripts before the proxy holds any traffic.
        await a.Mutex("warm-up").RunAsync((_, _) => Task.CompletedTask);
        run.Network.HoldReplies();
        var acquiring = run.TryAcquireAsync("a", a, TimeSpan.Zero);
        await Eventually.BecomesTrueAsync(async () => (await run.Server.CliAsync("EXISTS", SeededRun.Key)).Number == 1, "the lock was granted");
        run.Network.HoldRequests();
        await Task.Delay(TimeSpan.FromSeconds(2));
        run.Network.PassReplies();

        var lease = (await acquiring)!;
        var repliedAt = Clock.Now;
        var otherAcquisition = run.TryAcquireAsync("b", b, SeededRun.LongWait);

        // Keep checking the first lease until the other caller has held the lock for 300 ms.
        TimeSpan? otherAcquiredAt = null;
        while (otherAcquiredAt is null || Clock.Now < otherAcquiredAt + TimeSpan.FromMilliseconds(300))
        {
            await Task.Delay(10);
            if (otherAcquisition.IsCompleted)
                otherAcquiredAt ??= Clock.Now;

            if (measuresFromReply)
                run.RecordIfStillHeld(lease, isHeld: _ => Clock.Now < repliedAt + Ttl);
            else
                run.RecordIfStillHeld(lease);
        }

        run.RecordIfStillHeld((await otherAcquisition)!);
        run.Network.PassRequests();
        return await run.CheckHistoryAsync();
    }
}
