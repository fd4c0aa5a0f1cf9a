using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

/// <summary>Tests what happens when redislock is killed.</summary>
public sealed class CrashTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Fact]
    public async Task Killing_redislock_also_kills_the_command_and_its_children()
    {
        // The script sleeps for a second because, on a busy machine, redislock can be delayed between starting the command and notifying the watchdog.
        await using var run = Redislock.Start(
            redis.Server, "run", "--key", "crash",
            "--", "sh", "-c", "trap '' TERM INT HUP; sleep 300 & child=$!; sleep 1; echo $child; echo $$; wait");
        var grandchild = Pids.Parse(await run.NextLineAsync());
        var child = Pids.Parse(await run.NextLineAsync());

        run.KillImmediately();

        await Eventually.BecomesTrueAsync(() => !Pids.IsAlive(child) && !Pids.IsAlive(grandchild), "the command and its child were killed");
    }

    [Fact]
    public async Task Lock_expires_within_its_TTL_after_redislock_is_killed()
    {
        await using var run = Redislock.Start(redis.Server, "run", "--key", "crash ttl", "--ttl", "2s", "--", "sh", "-c", "echo held; exec sleep 300");
        await run.NextLineAsync();

        run.KillImmediately();

        (await redis.Server.CliAsync("PTTL", "locks:{crash ttl}")).Number.ShouldBeLessThanOrEqualTo(2000);
        (await Redislock.RunAsync(redis.Server, "run", "--key", "crash ttl", "--wait", "50s", "--", "true")).ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Background_process_survives_a_successful_run()
    {
        await using var run = Redislock.Start(redis.Server, "run", "--key", "daemon", "--", "sh", "-c", "sleep 300 >/dev/null 2>&1 & echo $!");
        var daemon = Pids.Parse(await run.NextLineAsync());

        (await run.WaitForExitAsync()).ExitCode.ShouldBe(0);
        await Task.Delay(300); // If redislock had killed the process, it would exit during this time.

        Pids.IsAlive(daemon).ShouldBeTrue();
        Redislock.Signal(daemon, Redislock.SigTerm);
    }
}
