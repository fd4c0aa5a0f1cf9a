using RedisLocking.FaultTests.Campaigns;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.SeededBugs;

/// <summary>A renewal must report that the key is missing or has another holder, and must not reacquire the lock.</summary>
public sealed class RenewalThatCreatesTests
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task Checker_detects_a_renewal_that_recreates_the_key()
    {
        // Make the renewal script write the key instead of reporting that the lease is lost.
        var bug = new RequestRewriter("    replies = replies or {}\n    replies[i] = 0\n", "    call('SET', KEYS[i], ARGV[1 + i], 'PX', ttl)\n");

        (await RunAsync(bug)).ShouldBe(["one holder at a time"]);
    }

    [Fact]
    public async Task Deleted_key_causes_no_violation_with_the_unmodified_renewal_script() => (await RunAsync(bug: null)).ShouldBeEmpty();

    // Run beyond the documented window in which the first holder might not have detected the deletion.
    private static async Task<IEnumerable<string>> RunAsync(RequestRewriter? bug)
    {
        await using var run = await SeededRun.StartAsync(Ttl, bug);
        await using var a = run.OpenThroughProxy();
        await using var b = run.OpenThroughProxy();
        var first = (await run.TryAcquireAsync("a", a, TimeSpan.Zero))!;
        await run.DeleteAsync();
        var second = (await run.TryAcquireAsync("b", b, TimeSpan.Zero))!;
        var started = Clock.Now;
        while (Clock.Now < started + (Ttl * 3))
        {
            await Task.Delay(10);
            run.RecordIfStillHeld(first);
            run.RecordIfStillHeld(second);
        }

        return await run.CheckHistoryAsync();
    }
}
