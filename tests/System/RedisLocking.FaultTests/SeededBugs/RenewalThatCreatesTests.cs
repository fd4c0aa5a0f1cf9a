using RedisLocking.FaultTests.Campaigns;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.SeededBugs;

/// <summary>A renewal must report that the key is missing or has another holder, and must not reacquire the lock.</summary>
public sealed class RenewalThatCreatesTests
{
    // Long enough to tolerate a renewal that an overloaded machine delays for seconds.
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(4.5);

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
        await using var b = run.OpenThroughSecondProxy();

        // Connect and load the scripts before the first lease's TTL starts.
        await a.Mutex("warm-up").RunAsync((_, _) => Task.CompletedTask);
        await b.Mutex("warm-up").RunAsync((_, _) => Task.CompletedTask);
        var first = (await run.TryAcquireAsync("a", a, TimeSpan.Zero))!;

        // Hold the first lease's renewals, so that the bug can't recreate the key before the second caller acquires the lock.
        run.Network.HoldRequests();
        await run.DeleteAsync();
        var second = (await run.TryAcquireAsync("b", b, TimeSpan.Zero))!;
        run.Network.PassRequests();

        // An overlap is a violation only after one TTL, so the last check must start after that time, even if this process pauses.
        var end = Clock.Now + Ttl + TimeSpan.FromMilliseconds(300);
        var isPastEnd = false;
        while (!isPastEnd)
        {
            await Task.Delay(10);
            isPastEnd = Clock.Now >= end;
            run.RecordIfStillHeld(first);
            run.RecordIfStillHeld(second);
        }

        return await run.CheckHistoryAsync();
    }
}
