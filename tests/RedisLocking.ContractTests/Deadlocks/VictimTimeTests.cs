using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Deadlocks;

/// <summary>Verifies the exact timing of the default options, which requires an injected clock.</summary>
[Tier.Unit]
public sealed class VictimTimeTests
{
    [Theory]
    [InlineData(2_000, 1_750)]
    [InlineData(5_000, 4_500)]
    [InlineData(60_000, 59_000)]
    [InlineData(Timeout.Infinite, 30_000)]
    public async Task A_cycle_is_logged_after_a_second_and_gets_its_victim_when_it_is_due(int waitMilliseconds, int dueMilliseconds)
    {
        var time = new ManualTime();
        var wait = TimeSpan.FromMilliseconds(waitMilliseconds);
        using var log = new RecordedLog(LogLevel.Warning);
        using var locks = new InMemoryLockProvider(new(), time, log);
        var first = await HoldingFlow.StartAsync(() => locks.Mutex("a").AcquireAsync(wait));
        var second = await HoldingFlow.StartAsync(() => locks.Mutex("b").AcquireAsync(wait));
        var older = first.Start(() => locks.Mutex("b").AcquireAsync(wait));
        var younger = second.Start(() => locks.Mutex("a").AcquireAsync(wait));

        time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.BecomesTrueAsync(() => log.Count("holds 'a' and waits for 'b'. The wait for lock 'a' will be aborted in") == 1, "the cycle is logged");
        time.Advance(TimeSpan.FromMilliseconds(dueMilliseconds - 1000));

        var deadlock = await Should.ThrowAsync<LockDeadlockException>(younger.WithTestTimeout());
        deadlock.Cycle[0].Waited.ShouldBe(TimeSpan.FromMilliseconds(dueMilliseconds));
        await second.DisposeAsync();
        await using var lease = await older.WithTestTimeout();
        time.ArmedTimers.ShouldBe(0);
    }
}
