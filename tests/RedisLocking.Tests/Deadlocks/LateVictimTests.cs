using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Deadlocks;

/// <summary>Tests deadlock detection in Redis with the default options. The test writes a report that simulates the other process in the cycle.</summary>
[Tier.System]
public sealed class LateVictimTests
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Cycle_that_resolves_on_its_own_is_logged_and_counted_once_and_has_no_victim()
    {
        await using var server = await RedisServer.StartAsync();
        using var measured = new Measurements();
        using var log = new RecordedLog(LogLevel.Warning);
        using var locks = new RedisLockProvider(CreateOptions(server), loggerFactory: log, meterFactory: measured);
        var (wait, blocker) = await CreateCycleAsync(server, locks, LongWait);

        await Eventually.BecomesTrueAsync(() => log.Count("a caller in process 412 on web-1 holds 'b' and waits for 'a'") > 0, "the cycle is logged");

        // Let the cycle persist, so that a duplicate log entry or a victim would have time to appear.
        await Task.Delay(TimeSpan.FromSeconds(1));
        await blocker.DisposeAsync();

        await using var lease = await wait.WithTestTimeout();
        log.Count("Possible deadlock").ShouldBe(1);
        measured.Sum("redislocking.deadlocks", "redislocking.lock.kind=mutex").ShouldBe(1);
        measured.Sum("redislocking.deadlock.victims", "redislocking.lock.kind=mutex").ShouldBe(0);
    }

    [Fact]
    public async Task Victim_that_detection_did_not_fail_in_time_gets_a_deadlock_exception_at_its_timeout()
    {
        await using var server = await RedisServer.StartAsync();
        using var log = new RecordedLog(LogLevel.Warning);
        using var locks = new RedisLockProvider(CreateOptions(server), loggerFactory: log);
        var (wait, _) = await CreateCycleAsync(server, locks, TimeSpan.FromSeconds(10));
        await Eventually.BecomesTrueAsync(() => log.Count("Possible deadlock") > 0, "the cycle is found");

        // Pause Redis past the end of the wait, so that detection can't fail the victim first.
        await server.CliAsync("CLIENT", "PAUSE", "12000");

        await Should.ThrowAsync<LockDeadlockException>(wait.WithTestTimeout());
    }

    private static RedisLockOptions CreateOptions(RedisServer server) =>
        new() { ConnectionString = server.ConnectionString, OperationDeadline = TestTimeouts.ServerCall };

    /// <summary>
    /// Creates a cycle between a local caller that holds "a" and waits for "b", and a simulated process that reports the opposite. Returns the local
    /// wait and the lease that actually holds "b".
    /// </summary>
    private static async Task<(Task<ILockLease> Wait, ILockLease Blocker)> CreateCycleAsync(RedisServer server, RedisLockProvider locks, TimeSpan wait)
    {
        await server.CliAsync("ZADD", "locks:waits", "9000000000000", """
            other {"version":1,"machine":"web-1","pid":412,"confirmed":9000000000000000,"waits":[
            {"id":1,"lock":"a","permits":1,"upgrade":false,"since":1,"quick":false,"try":false,"due":null,"owner":null,"holds":[{"lock":"b","token":1}]}]}
            """);
        var blocker = await HoldingFlow.StartAsync(() => locks.Mutex("b").AcquireAsync(LongWait));
        var flow = await HoldingFlow.StartAsync(() => locks.Mutex("a").AcquireAsync(LongWait));
        return (flow.Start(() => locks.Mutex("b").AcquireAsync(wait)), blocker.Lease);
    }
}
