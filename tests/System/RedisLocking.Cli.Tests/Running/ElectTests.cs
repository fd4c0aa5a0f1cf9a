using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Running;

/// <summary>Tests the <c>elect</c> command, which runs a command only on the leader.</summary>
[Extended]
public sealed class ElectTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    // Prints the election and the fencing token, and exits with 4 after the test writes a line.
    private static readonly string[] BlockingCommand = ["--", "sh", "-c", "echo leads $REDISLOCK_KEY $REDISLOCK_TOKEN; read -r line; exit 4"];

    [Fact]
    public async Task Next_candidate_runs_its_command_only_after_the_leader_exits()
    {
        await using var first = Redislock.Start(redis.Server, ["elect", "--name", "turns", "--value", "first", .. BlockingCommand]);
        var token = ParseToken(await first.NextLineAsync(), "turns");
        (await GetLeaderValueAsync("turns")).ShouldBe("first");
        await using var second = Redislock.Start(redis.Server, ["elect", "--name", "turns", "--value", "second", .. BlockingCommand]);
        var secondLeads = second.NextLineAsync();
        await WaitUntilQueuedAsync("turns");
        secondLeads.IsCompleted.ShouldBeFalse();

        await first.WriteAsync("end\n");

        ParseToken(await secondLeads, "turns").ShouldBeGreaterThan(token);
        (await first.WaitForExitAsync()).ExitCode.ShouldBe(4);
        (await GetLeaderValueAsync("turns")).ShouldBe("second");
    }

    [Fact]
    public async Task Leader_value_defaults_to_the_machine_name()
    {
        await using var leader = Redislock.Start(redis.Server, ["elect", "--name", "machine", .. BlockingCommand]);
        await leader.NextLineAsync();

        (await GetLeaderValueAsync("machine")).ShouldBe(Environment.MachineName);
        var listed = (await Redislock.RunAsync(redis.Server, "list", "machine")).Output.Split('\t');
        listed[..2].ShouldBe(["machine", "election"]);
    }

    [Fact]
    public async Task SIGTERM_is_forwarded_and_the_leader_resigns_after_its_command_exits()
    {
        await using var first = Redislock.Start(
            redis.Server, "elect", "--name", "term", "--value", "first",
            "--", "sh", "-c", "trap 'echo ending; read -r line; exit 7' TERM; echo leads; while :; do sleep 0.05; done");
        await first.NextLineAsync();
        await using var second = Redislock.Start(redis.Server, ["elect", "--name", "term", "--value", "second", .. BlockingCommand]);
        var secondLeads = second.NextLineAsync();
        await WaitUntilQueuedAsync("term");

        first.Signal(Redislock.SigTerm);
        (await first.NextLineAsync()).ShouldBe("ending");
        (await GetLeaderValueAsync("term")).ShouldBe("first");
        secondLeads.IsCompleted.ShouldBeFalse();
        await first.WriteAsync("end\n");

        (await first.WaitForExitAsync()).ExitCode.ShouldBe(7);
        await secondLeads;
        (await GetLeaderValueAsync("term")).ShouldBe("second");
    }

    [Fact]
    public async Task Leader_that_loses_the_election_stops_its_command_and_campaigns_again()
    {
        await using var leader = Redislock.Start(
            redis.Server, "elect", "--name", "lost", "--value", "v", "--grace", "500ms",
            "--", "sh", "-c", "trap '' TERM; echo leads $REDISLOCK_KEY $REDISLOCK_TOKEN; echo $$; while :; do sleep 0.1; done");
        var token = ParseToken(await leader.NextLineAsync(), "lost");
        var commandPid = Pids.Parse(await leader.NextLineAsync());

        (await Redislock.RunAsync(redis.Server, "break", "lost", "--yes")).ExitCode.ShouldBe(0);

        ParseToken(await leader.NextLineAsync(), "lost").ShouldBeGreaterThan(token);
        Pids.IsAlive(commandPid).ShouldBeFalse();
        var restartedCommandPid = Pids.Parse(await leader.NextLineAsync());
        Pids.IsAlive(restartedCommandPid).ShouldBeTrue();
        leader.Signal(Redislock.SigInt);
        var result = await leader.WaitForExitAsync();
        result.ExitCode.ShouldBe(ExitStatus.Interrupted);
        result.Error.ShouldContain("the leadership of election 'lost' is lost: it was force-released, or its TTL expired. Stopping the command.");
        result.Error.ShouldContain(
            "the leadership of election 'lost' was lost, and the command was killed because it did not exit in time (137). redislock is a candidate again.");
    }

    [Fact]
    public async Task Elect_with_once_exits_when_the_leadership_is_lost()
    {
        await using var leader = Redislock.Start(redis.Server, "elect", "--once", "--name", "once", "--", "sh", "-c", "echo leads; exec sleep 300");
        await leader.NextLineAsync();

        (await Redislock.RunAsync(redis.Server, "break", "once", "--yes")).ExitCode.ShouldBe(0);

        var result = await leader.WaitForExitAsync();
        result.ExitCode.ShouldBe(ExitStatus.Lost);
        result.Error.ShouldContain("the leadership of election 'once' was lost, and the command exited (143).");
        result.Error.ShouldNotContain("candidate");
    }

    [Fact]
    public async Task Leader_that_received_SIGTERM_does_not_campaign_again()
    {
        await using var leader = Redislock.Start(
            redis.Server, "elect", "--name", "terminated", "--grace", "500ms",
            "--", "sh", "-c", "trap '' TERM; trap 'echo received' USR1; echo leads; while :; do sleep 0.1; done");
        await leader.NextLineAsync();

        // The command ignores SIGTERM, so its reaction to a second signal shows when redislock has forwarded the signals.
        leader.Signal(Redislock.SigTerm);
        leader.Signal(Redislock.SigUsr1);
        (await leader.NextLineAsync()).ShouldBe("received");
        (await Redislock.RunAsync(redis.Server, "break", "terminated", "--yes")).ExitCode.ShouldBe(0);

        (await leader.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Terminated);
        (await redis.Server.CliAsync("EXISTS", "locks:{terminated}")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task SIGHUP_is_forwarded_without_stopping_the_election()
    {
        await using var leader = Redislock.Start(
            redis.Server, "elect", "--name", "hup", "--ttl", "3s", "--", "sh", "-c", "trap 'echo settings' HUP; echo leads; while :; do sleep 0.1; done");
        await leader.NextLineAsync();

        leader.Signal(Redislock.SigHup);
        (await leader.NextLineAsync()).ShouldBe("settings");
        (await Redislock.RunAsync(redis.Server, "break", "hup", "--yes")).ExitCode.ShouldBe(0);

        (await leader.NextLineAsync()).ShouldBe("leads");
    }

    [Fact]
    public async Task Candidate_leaves_the_queue_on_SIGTERM()
    {
        await using var leader = Redislock.Start(redis.Server, ["elect", "--name", "leaves", .. BlockingCommand]);
        await leader.NextLineAsync();
        await using var candidate = Redislock.Start(redis.Server, ["elect", "--name", "leaves", .. BlockingCommand]);
        await WaitUntilQueuedAsync("leaves");

        candidate.Signal(Redislock.SigTerm);

        (await candidate.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Terminated);
        (await redis.Server.CliAsync("ZCARD", "locks:{leaves}:queue")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Killing_the_leader_kills_its_command_and_the_next_candidate_takes_over()
    {
        await using var leader = Redislock.Start(
            redis.Server, "elect", "--name", "killed", "--ttl", "3s", "--", "sh", "-c", "sleep 1; echo leads; echo $$; exec sleep 300");
        await leader.NextLineAsync();
        var commandPid = Pids.Parse(await leader.NextLineAsync());
        await using var candidate = Redislock.Start(redis.Server, ["elect", "--name", "killed", "--value", "second", .. BlockingCommand]);
        await WaitUntilQueuedAsync("killed");

        leader.KillImmediately();

        await candidate.NextLineAsync();
        await Eventually.BecomesTrueAsync(() => !Pids.IsAlive(commandPid), "the command was killed");
        (await GetLeaderValueAsync("killed")).ShouldBe("second");
    }

    [Fact]
    public async Task Candidate_waits_for_Redis_to_become_available()
    {
        await using var lateRedis = await RedisServer.StartAsync();
        await lateRedis.KillAsync();
        await using var candidate = Redislock.StartWith(
            new() { ["REDISLOCK_REDIS"] = lateRedis.ConnectionString, ["REDISLOCK_TIMEOUT"] = "1s" }, ["elect", "--name", "late", .. BlockingCommand]);
        await using var once = Redislock.StartWith(
            new() { ["REDISLOCK_REDIS"] = lateRedis.ConnectionString, ["REDISLOCK_TIMEOUT"] = "1s" },
            ["elect", "--once", "--name", "late", .. BlockingCommand]);
        (await once.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Unavailable);
        await candidate.WaitForErrorAsync("Retrying.");

        await lateRedis.RestartAsync();

        ParseToken(await candidate.NextLineAsync(), "late").ShouldBeGreaterThan(0);
        await candidate.WriteAsync("end\n");
        var result = await candidate.WaitForExitAsync();
        result.ExitCode.ShouldBe(4);
        result.Error.Split('\n').Count(line => line.Contains("Retrying.", StringComparison.Ordinal)).ShouldBe(1);
    }

    [Fact]
    public async Task Elect_writes_JSON_events_to_standard_error()
    {
        var result = await Redislock.RunAsync(redis.Server, "elect", "--json", "--name", "json", "--", "true");

        var lines = result.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lines.Length.ShouldBe(2);
        lines[0].ShouldStartWith("""{"event":"acquired","name":"json","token":""");
        lines[1].ShouldEndWith("""
            "exitCode":0}
            """);
    }

    private static long ParseToken(string line, string name)
    {
        line.ShouldStartWith($"leads {name} ");
        return long.Parse(line.Split(' ')[2]);
    }

    private async Task<string?> GetLeaderValueAsync(string name) => (await redis.Server.CliAsync("HGET", $"locks:{{{name}}}:leader", "value")).Text;

    private Task WaitUntilQueuedAsync(string name) =>
        Eventually.BecomesTrueAsync(async () => (await redis.Server.CliAsync("ZCARD", $"locks:{{{name}}}:queue")).Number == 1, "the candidate waits");
}
