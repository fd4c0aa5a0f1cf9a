using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Service;

/// <summary>Tests that the lock service and <c>--redis</c> share the same locks.</summary>
[Extended]
public sealed class ServiceOnRedisTests
{
    [Fact]
    public async Task Lock_held_through_the_service_blocks_a_direct_Redis_client()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await LockServer.StartAsync($"Redis:ConnectionString={redis.ConnectionString}");
        await using var run = service.Start("run", "--key", "both", "--", "sh", "-c", "echo held; read -r line");
        await run.NextLineAsync();

        (await Redislock.RunAsync(redis, "run", "--key", "both", "--", "true")).ExitCode.ShouldBe(ExitStatus.Conflict);
        await run.WriteAsync("end\n");
        (await run.WaitForExitAsync()).ExitCode.ShouldBe(0);
        (await Redislock.RunAsync(redis, "run", "--key", "both", "--", "true")).ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Name_that_a_URL_cannot_contain_is_rejected_instead_of_reported_as_free()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await LockServer.StartAsync($"Redis:ConnectionString={redis.ConnectionString}");

        var result = await service.RunAsync("break", "..", "--yes");

        result.ExitCode.ShouldBe(ExitStatus.Usage);
        result.Error.ShouldContain("cannot be sent to the lock service");
    }

    [Fact]
    public async Task Run_exits_with_69_when_the_service_has_lost_Redis()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await LockServer.StartAsync($"Redis:ConnectionString={redis.ConnectionString}");
        await redis.KillAsync();

        (await service.RunAsync("run", "--key", "k", "--timeout", "1s", "--", "true")).ExitCode.ShouldBe(ExitStatus.Unavailable);
    }

    [Fact]
    public async Task Waiter_and_candidate_survive_a_deployment_and_a_Redis_restart()
    {
        await using var redis = await RedisServer.StartAsync();
        var address = $"http://127.0.0.1:{LoopbackPort.Pick()}";
        string[] settings = [$"Redis:ConnectionString={redis.ConnectionString}", "Service:MaxWait=00:00:20", "Service:DrainDelay=00:00:00"];
        await using var oldService = await LockServer.StartAtAsync(address, settings);
        using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.ConnectionString });
        await using var held = await locks.Mutex("job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var leadership = await locks.Election("lead").TryCampaignAsync("test", TimeSpan.Zero).WithTestTimeout();
        await using var waiter = oldService.Start("run", "--key", "job", "--wait", "forever", "--", "echo", "ran");
        await using var candidate = oldService.Start("elect", "--name", "lead", "--once", "--", "echo", "led");
        await WaitUntilBothAreQueuedAsync();

        await oldService.StopAsync();
        await using var newService = await LockServer.StartAtAsync(address, settings);
        await WaitUntilBothAreQueuedAsync();

        // Redis restarts without its data, so both locks are free.
        await redis.KillAsync();
        await redis.RestartAsync();

        (await waiter.WaitForExitAsync()).Output.ShouldBe("ran\n");
        (await candidate.WaitForExitAsync()).Output.ShouldBe("led\n");

        Task WaitUntilBothAreQueuedAsync() => Eventually.BecomesTrueAsync(
            async () => (await locks.Administration.FindAsync("job"))?.Waiters > 0 && (await locks.Administration.FindAsync("lead"))?.Waiters > 0,
            "the waiter and the candidate are queued",
            TimeSpan.FromMinutes(1));
    }
}
