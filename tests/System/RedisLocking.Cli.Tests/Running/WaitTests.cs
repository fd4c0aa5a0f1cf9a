using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

/// <summary>Tests Redis outages while redislock waits for a lock.</summary>
[Extended]
public sealed class WaitTests
{
    [Fact]
    public async Task Waiting_run_survives_a_Redis_restart()
    {
        await using var redis = await RedisServer.StartAsync();
        using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.ConnectionString });
        await using var held = await locks.Mutex("job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var run = Redislock.Start(redis, "run", "--key", "job", "--wait", "forever", "--timeout", "3s", "--", "echo", "ran");
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync("job"))?.Queue.Count > 0, "the run is queued");

        await redis.KillAsync();
        await Task.Delay(TimeSpan.FromSeconds(5)); // Exceeds --timeout.
        run.HasExited.ShouldBeFalse();
        await redis.RestartAsync();

        (await run.NextLineAsync()).ShouldBe("ran");
        (await run.WaitForExitAsync()).ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Wait_that_times_out_during_an_outage_exits_with_69()
    {
        await using var redis = await RedisServer.StartAsync();
        using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.ConnectionString });
        await locks.Mutex("job").TryAcquireDetachedAsync(TimeSpan.Zero).WithTestTimeout();
        await using var run = Redislock.Start(redis, "run", "--key", "job", "--wait", "6s", "--timeout", "3s", "--", "true");
        await Eventually.BecomesTrueAsync(async () => (await locks.Administration.FindAsync("job"))?.Queue.Count > 0, "the run is queued");

        await redis.KillAsync();

        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Unavailable);
    }

    [Fact]
    public async Task Initial_connection_failure_is_reported_even_with_an_infinite_wait()
    {
        var redis = await RedisServer.StartAsync();
        await redis.DisposeAsync();

        var result = await Redislock.RunAsync(redis, "run", "--key", "job", "--wait", "forever", "--timeout", "1s", "--", "true");

        result.ExitCode.ShouldBe(ExitStatus.Unavailable);
        result.Error.ShouldContain("it is unknown whether it is free");
    }
}
