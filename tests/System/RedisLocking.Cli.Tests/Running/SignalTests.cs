using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

/// <summary>Tests that redislock forwards signals to the command.</summary>
public sealed class SignalTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    // A script that ignores termination signals.
    private const string IgnoresSignals = "trap '' INT TERM HUP QUIT; echo $$; while :; do sleep 0.1; done";

    [Theory]
    [InlineData(Redislock.SigHup, "HUP")]
    [InlineData(Redislock.SigInt, "INT")]
    [InlineData(Redislock.SigQuit, "QUIT")]
    [InlineData(Redislock.SigTerm, "TERM")]
    [InlineData(Redislock.SigUsr1, "USR1")]
    [InlineData(Redislock.SigUsr2, "USR2")]
    public async Task Signal_is_forwarded_to_the_command(int signal, string name)
    {
        await using var run = Redislock.Start(
            redis.Server, "run", "--key", $"signal {name}",
            "--", "sh", "-c", $"trap 'echo got {name}; exit 9' {name}; echo ready; while :; do sleep 0.05; done");
        await run.NextLineAsync();

        run.Signal(signal);

        (await run.NextLineAsync()).ShouldBe($"got {name}");
        (await run.WaitForExitAsync()).ExitCode.ShouldBe(9);
    }

    [Fact]
    public async Task Signal_is_forwarded_to_the_children_of_the_command()
    {
        await using var run = Redislock.Start(redis.Server, "run", "--key", "family", "--", "sh", "-c", "sleep 300 & echo $!; wait");
        var grandchild = Pids.Parse(await run.NextLineAsync());

        run.Signal(Redislock.SigTerm);

        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Terminated);
        await Eventually.BecomesTrueAsync(() => !Pids.IsAlive(grandchild), "the command's child has exited");
    }

    [Fact]
    public async Task Command_terminated_by_a_signal_results_in_128_plus_the_signal_number()
    {
        await using var run = Redislock.Start(redis.Server, "run", "--key", "terminated", "--", "sh", "-c", "echo ready; exec sleep 300");
        await run.NextLineAsync();

        run.Signal(Redislock.SigInt);

        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Interrupted);
        (await Redislock.RunAsync(redis.Server, "run", "--key", "terminated", "--", "true")).ExitCode.ShouldBe(0);
    }

    [Fact]
    public async Task Second_interrupt_kills_a_command_that_ignores_the_first()
    {
        await using var run = Redislock.Start(redis.Server, "run", "--key", "stubborn", "--", "sh", "-c", IgnoresSignals);
        var child = Pids.Parse(await run.NextLineAsync());

        run.Signal(Redislock.SigInt);
        await Task.Delay(300); // If the first interrupt had killed the command, it would exit during this time.
        Pids.IsAlive(child).ShouldBeTrue();
        run.Signal(Redislock.SigInt);

        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Killed);
    }

    [Fact]
    public async Task Waiting_run_leaves_the_queue_on_SIGTERM()
    {
        await using var holder = Redislock.Start(redis.Server, "run", "--key", "queue", "--", "sh", "-c", "echo held; read -r line");
        await holder.NextLineAsync();
        await using var waiter = Redislock.Start(redis.Server, "run", "--key", "queue", "--wait", "forever", "--", "true");
        await Eventually.BecomesTrueAsync(async () => (await redis.Server.CliAsync("ZCARD", "locks:{queue}:queue")).Number == 1, "the run is queued");

        waiter.Signal(Redislock.SigTerm);

        (await waiter.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Terminated);
        (await redis.Server.CliAsync("ZCARD", "locks:{queue}:queue")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Signal_that_was_ignored_at_startup_stays_ignored()
    {
        // The outer run only starts a shell, which ignores SIGHUP as nohup does, and then becomes the redislock process under test.
        await using var run = Redislock.StartWith(
            new() { ["REDISLOCK_REDIS"] = redis.Server.ConnectionString },
            [
                "run", "--key", "nohup", "--", "sh", "-c", "trap '' HUP; exec \"$0\" \"$@\"",
                .. Redislock.Command, "run", "--key", "inside", "--", "sh", "-c", "echo $PPID; read -r line; exit 5",
            ]);
        var innerRedislock = Pids.Parse(await run.NextLineAsync());

        Redislock.Signal(innerRedislock, Redislock.SigHup);
        await run.WriteAsync("continue\n");

        (await run.WaitForExitAsync()).ExitCode.ShouldBe(5);
    }
}
