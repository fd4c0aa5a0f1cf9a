using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.SeededBugs;

/// <summary>A release that arrives after its lease has expired must not delete the next holder's lock.</summary>
public sealed class ReleaseWithoutCompareTests
{
    // A holder whose lock is deleted detects it at the next renewal, after one third of the TTL.
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(4);

    [Fact]
    public async Task Checker_detects_a_release_that_does_not_compare_the_lease_ID() =>
        (await RunAsync(new RequestRewriter("if holder == id then", "if holder then"))).ShouldBe(["one holder at a time"]);

    [Fact]
    public async Task Delayed_release_causes_no_violation_with_the_unmodified_script() => (await RunAsync(bug: null)).ShouldBeEmpty();

    private static async Task<IEnumerable<string>> RunAsync(RequestRewriter? bug)
    {
        await using var run = await SeededRun.StartAsync(Ttl, bug);
        await using var a = run.OpenThroughProxy();
        await using var b = run.OpenThroughSecondProxy();
        await using var c = run.OpenDirectly();

        // Connect and load the scripts before the proxy holds any traffic.
        await a.Mutex("warm-up").RunAsync((_, _) => Task.CompletedTask);
        await c.Administration.FindAsync("warm-up");
        var first = (await run.TryAcquireAsync("a", a, TimeSpan.Zero))!;
        run.Network.HoldRequests();
        var releasing = run.ReleaseAsync(first);
        var second = (await run.TryAcquireAsync("b", b, SeededRun.LongWait))!;

        // Wait for the renewal that immediately follows a handoff. If it ran after the deletion, it would detect the loss.
        await Task.Delay(TimeSpan.FromMilliseconds(300));

        // Hold the second lease's later renewals, which would also detect the loss.
        run.SecondNetwork.HoldRequests();
        run.Network.PassRequests();
        await releasing;

        // If the late release deleted the second holder's lock, a third caller now acquires it while the second still holds its lease.
        var third = await run.TryAcquireAsync("c", c, TimeSpan.Zero);
        await Task.Delay(5); // The checker only detects an overlap of nonzero length.
        if (third is not null)
            run.RecordIfStillHeld(third);
        run.RecordIfStillHeld(second);
        run.SecondNetwork.PassRequests();
        return await run.CheckHistoryAsync();
    }
}
