using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

/// <summary>Tests redislock as PID 1 of a container, where it adopts every orphaned process.</summary>
public sealed class FirstProcessTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    // Each intermediate shell exits immediately, so PID 1 adopts its child.
    private const string LeavesOrphans = "n=0; while [ $n -lt 50 ]; do sh -c 'sleep 0.01 &'; n=$((n + 1)); done; ";

    // Counts the zombies after all orphans have exited.
    private const string CountsZombies = "while ps -eo stat=,comm= | grep -q '^[^Z].*sleep'; do :; done; ps -eo stat= | grep -c '^Z'; ";

    [Theory]
    [InlineData("run", "--key")]
    [InlineData("elect", "--name")]
    public async Task Redislock_as_PID_1_reaps_orphans(string command, string nameOption)
    {
        await using var run = StartAsPid1(
            command, nameOption, $"orphans of {command}", "--", "sh", "-c", $"echo $PPID; {LeavesOrphans} read -r line; {CountsZombies} exit 3");
        (await run.NextLineAsync()).ShouldBe("1");
        await run.WriteAsync("count\n");

        var result = await run.WaitForExitAsync();

        var zombieCount = result.Output.Trim().Split('\n')[^1];
        result.ExitCode.ShouldBe(3);
        zombieCount.ShouldBe("0");
    }

    [Theory]
    [InlineData("run", "--key")]
    [InlineData("elect", "--name")]
    public async Task Redislock_as_PID_1_forwards_signals(string command, string nameOption)
    {
        await using var run = StartAsPid1(
            command, nameOption, $"signal to {command}", "--", "sh", "-c", "trap 'echo got TERM; exit 9' TERM; echo $PPID; while :; do sleep 0.05; done");
        (await run.NextLineAsync()).ShouldBe("1");

        Redislock.Signal(Pids.GetLastChild(run.Id), Redislock.SigTerm);

        (await run.NextLineAsync()).ShouldBe("got TERM");
        (await run.WaitForExitAsync()).ExitCode.ShouldBe(9);
    }

    private Redislock StartAsPid1(params string[] arguments) => Redislock.StartAsPid1(redis.Server, arguments);
}
