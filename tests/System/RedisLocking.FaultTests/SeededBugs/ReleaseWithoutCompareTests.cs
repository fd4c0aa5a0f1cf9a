using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.SeededBugs;

/// <summary>A release that arrives after its lease has expired must not delete the next holder's lock.</summary>
public sealed class ReleaseWithoutCompareTests
{
    // A holder whose lock is deleted detects it at the next renewal, after one third of the TTL.
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(4);

    [Fact]
    public async Task A_release_without_compare_is_found() =>
        (await RunAsync(new RequestRewriter("if holder == id then", "if holder then"))).ShouldBe(["one holder at a time"]);

    [Fact]
    public async Task The_same_run_is_clean_with_the_compare() => (await RunAsync(bug: null)).ShouldBeEmpty();

    private static async Task<IEnumerable<string>> RunAsync(RequestRewriter? bug)
    {
        await using var run = await SeededRun.StartAsync(Ttl, bug);
        await using var a = run.OpenBehindNetwork();
        await using var b = run.OpenDirectly();
        await using var c = run.OpenDirectly();
        await a.Mutex("warm-up").RunAsync((_, _) => Task.CompletedTask);
        var late = (await run.AskAsync("a", a, TimeSpan.Zero))!;
        run.Network.HoldRequests();
        var releasing = run.ReleaseAsync(late);
        var second = (await run.AskAsync("b", b, SeededRun.Long))!;

        // Wait for the renewal that immediately follows a handoff. If it ran after the deletion, it would detect the loss.
        await Task.Delay(TimeSpan.FromMilliseconds(300));
        run.Network.PassRequests();
        await releasing;

        var third = await run.AskAsync("c", c, TimeSpan.Zero);
        await Task.Delay(5);
        if (third is not null)
            run.Look(third);
        run.Look(second);
        return await run.JudgeAsync();
    }
}
