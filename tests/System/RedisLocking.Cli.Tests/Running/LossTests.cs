using System.Diagnostics;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

/// <summary>Tests losing the lease while the command runs.</summary>
public sealed class LossTests
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(6);

    // SIGKILL is sent one safety margin before the lease expires. This TTL has the maximum margin, one second.
    private static readonly TimeSpan LongTtl = TimeSpan.FromSeconds(20);

    // The timeout allows for a busy machine. An idle one needs at most the operation deadline plus one second.
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Command_is_stopped_before_the_TTL_expires_when_Redis_is_killed()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var run = Redislock.Start(redis, "run", "--key", "job", "--ttl", "6s", "--", "sh", "-c", "echo $$; exec sleep 300");
        var child = Pids.Parse(await run.NextLineAsync());

        using var pauses = new PauseDetector();
        var stopwatch = Stopwatch.StartNew();
        await redis.KillAsync();
        await Eventually.BecomesTrueAsync(() => !Pids.IsAlive(child), "the command has exited");

        stopwatch.Elapsed.ShouldBeLessThan(Ttl + pauses.GetMaxPause());
        var result = await run.WaitForExitAsync();
        result.ExitCode.ShouldBe(ExitStatus.Lost);
        result.Error.ShouldContain("Stopping the command.");
        result.Error.ShouldContain("exited (143)");
    }

    [Fact]
    public async Task Command_is_stopped_before_the_TTL_expires_when_Redis_hangs()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var run = Redislock.Start(redis, "run", "--key", "job", "--ttl", "6s", "--timeout", "1m", "--", "sh", "-c", "echo $$; exec sleep 300");
        var child = Pids.Parse(await run.NextLineAsync());

        using var pauses = new PauseDetector();
        var stopwatch = Stopwatch.StartNew();
        redis.Pause();
        await Eventually.BecomesTrueAsync(() => !Pids.IsAlive(child), "the command has exited");

        stopwatch.Elapsed.ShouldBeLessThan(Ttl + pauses.GetMaxPause());
        redis.Resume();
        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Lost);
    }

    [Fact]
    public async Task Command_that_ignores_SIGTERM_is_killed_with_its_children_before_the_TTL_expires()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var run = Redislock.Start(
            redis, "run", "--key", "job", "--ttl", $"{LongTtl.TotalSeconds}s", "--grace", "1s",
            "--", "sh", "-c", "trap '' TERM; sleep 300 & echo $!; echo $$; while :; do sleep 0.1; done");
        var grandchild = Pids.Parse(await run.NextLineAsync());
        var child = Pids.Parse(await run.NextLineAsync());

        using var pauses = new PauseDetector();
        var stopwatch = Stopwatch.StartNew();
        await redis.KillAsync();
        await Eventually.BecomesTrueAsync(() => !Pids.IsAlive(child) && !Pids.IsAlive(grandchild), "the command and its child have exited");

        stopwatch.Elapsed.ShouldBeLessThan(LongTtl + pauses.GetMaxPause());
        var result = await run.WaitForExitAsync();
        result.ExitCode.ShouldBe(ExitStatus.Lost);
        result.Error.ShouldContain("killed because it did not exit in time (137)");
    }

    [Fact]
    public async Task Background_processes_are_killed_when_the_lease_is_lost()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var run = Redislock.Start(
            redis, "run", "--key", "job", "--ttl", "3s", "--grace", "500ms", "--", "sh", "-c", "(trap '' TERM; while :; do sleep 0.1; done) & echo $!; wait");
        var backgroundProcess = Pids.Parse(await run.NextLineAsync());

        await redis.KillAsync();

        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Lost);
        Pids.IsAlive(backgroundProcess).ShouldBeFalse();
    }

    [Fact]
    public async Task Command_survives_a_short_Redis_outage()
    {
        await using var redis = await RedisServer.StartAsync(new RedisServerOptions { AppendOnly = true });
        await using var run = Redislock.Start(redis, "run", "--key", "job", "--ttl", "12s", "--", "sh", "-c", "echo held; read -r line; exit 8");
        await run.NextLineAsync();

        await redis.RestartAsync();
        await Task.Delay(TimeSpan.FromSeconds(5));      // Wait past the renewal, which is due after a third of the TTL.
        await run.WriteAsync("end\n");

        (await run.WaitForExitAsync()).ExitCode.ShouldBe(8);
    }

    [Fact]
    public async Task Command_is_stopped_at_the_next_renewal_after_its_lock_is_deleted()
    {
        await using var redis = await RedisServer.StartAsync();

        // The short grace period leaves 5 seconds for a slow renewal.
        await using var run = Redislock.Start(redis, "run", "--key", "job", "--ttl", "9s", "--grace", "500ms", "--", "sh", "-c", "echo held; exec sleep 300");
        await run.NextLineAsync();

        await redis.CliAsync("DEL", "locks:{job}");

        var result = await run.WaitForExitAsync();
        result.ExitCode.ShouldBe(ExitStatus.Lost);
        result.Error.ShouldContain("it was force-released, or its TTL expired");
    }

    [Fact]
    public async Task Command_that_exits_after_its_lock_was_deleted_results_in_76()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var run = Redislock.Start(redis, "run", "--key", "job", "--ttl", "1h", "--", "sh", "-c", "echo held; read -r line");
        await run.NextLineAsync();
        await redis.CliAsync("DEL", "locks:{job}");

        await run.WriteAsync("end\n");

        var result = await run.WaitForExitAsync();
        result.ExitCode.ShouldBe(ExitStatus.Lost);
        result.Error.ShouldContain("was lost before the command exited with 0");
    }

    [Fact]
    public async Task Exit_code_is_preserved_when_Redis_is_unavailable_for_the_release()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var run = Redislock.Start(redis, "run", "--key", "job", "--timeout", "15s", "--", "sh", "-c", "echo held; read -r line; exit 6");
        await run.NextLineAsync();
        await redis.KillAsync();

        await run.WriteAsync("end\n");

        var result = await run.WaitForExitAsync(ExitTimeout);
        result.ExitCode.ShouldBe(6);
        result.Error.ShouldContain("If the release failed, the lease expires after its TTL");
    }

    // It's unknown whether the release ran, so the library retries it in the background. The tool doesn't wait another deadline for that.
    [Fact]
    public async Task Run_exits_promptly_when_the_connection_drops_during_the_release()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var network = TcpProxy.Start(redis.Port);
        await using var run = Redislock.Start(
            network.Endpoint, "run", "--key", "job", "--ttl", "1h", "--timeout", "1m", "--", "sh", "-c", "echo held; read -r line; exit 6");
        await run.NextLineAsync();
        await network.RefuseConnectionsAsync();
        var cut = network.CutAfterNextRequestContaining("{job}");

        await run.WriteAsync("end\n");

        await cut.WithTestTimeout();
        var result = await run.WaitForExitAsync(ExitTimeout);
        result.ExitCode.ShouldBe(6);
        result.Error.ShouldContain("If the release failed, the lease expires after its TTL");
    }
}
