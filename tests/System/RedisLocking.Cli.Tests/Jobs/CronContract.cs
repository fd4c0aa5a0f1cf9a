using System.Text.Json;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Jobs;

/// <summary>Tests <c>run --cron</c> on each store. Each process represents one host.</summary>
public abstract class CronContract
{
    private const string Blocks = "echo $REDISLOCK_ATTEMPT; read -r code; exit $code";

    private readonly string _job = $"job/{Guid.NewGuid():N}";
    private readonly DateTimeOffset _due = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60 * 60);

    [Fact]
    public async Task One_host_runs_the_occurrence_and_late_hosts_skip_it_silently()
    {
        (await RunAsync("echo $REDISLOCK_OCCURRENCE")).ShouldBe(new Redislock.Ended(0, $"{_due.UtcDateTime:s}Z\n", ""));

        (await RunAsync("echo again")).ShouldBe(new Redislock.Ended(0, "", ""));
        await using var earlier = Host(_due.AddMinutes(-1), "echo earlier", "--json");
        Skipped(await earlier.EndAsync()).ShouldBe("superseded");
    }

    [Fact]
    public async Task A_waiting_host_takes_over_from_one_that_dies_and_from_a_command_that_fails()
    {
        await using var dying = Host(_due, Blocks, "--ttl", "5s");
        (await dying.NextLineAsync()).ShouldBe("1");
        await using var failing = Host(_due, Blocks);
        await UntilWaitingAsync(1);
        await using var succeeding = Host(_due, Blocks);
        await UntilWaitingAsync(2);

        dying.KillAtOnce();
        (await failing.NextLineAsync()).ShouldBe("2");
        await using var spare = Host(_due, Blocks, "--json");
        await UntilWaitingAsync(2);
        await failing.WriteAsync("7\n");
        (await succeeding.NextLineAsync()).ShouldBe("3");
        await succeeding.WriteAsync("0\n");

        ((await failing.EndAsync()).ExitCode, (await succeeding.EndAsync()).ExitCode).ShouldBe((7, 0));
        Skipped(await spare.EndAsync()).ShouldBe("already-completed");
    }

    [Fact]
    public async Task A_failure_uses_up_an_attempt_and_a_shutdown_neither_does_nor_completes()
    {
        await using var stopped = Host(_due, "trap 'exit 0' TERM; echo begun; while :; do sleep 0.1; done", "--attempts", "1");
        await stopped.NextLineAsync();
        stopped.Signal(Redislock.Term);
        (await stopped.EndAsync()).ExitCode.ShouldBe(143);

        (await RunAsync("exit 3", "--attempts", "1")).ExitCode.ShouldBe(3);
        var givenUp = await RunAsync("echo ran", "--attempts", "1");

        (givenUp.ExitCode, givenUp.Output).ShouldBe((79, ""));
        givenUp.Error.ShouldContain("has no attempts left");
    }

    [Fact]
    public async Task A_command_that_lost_its_lock_is_not_complete()
    {
        await using var broken = Host(_due, Blocks, "--ttl", "10m");
        await broken.NextLineAsync();
        await using var breaking = Start("break", _job, "--yes");
        await breaking.EndAsync();

        await broken.WriteAsync("0\n");

        (await broken.EndAsync()).ExitCode.ShouldBe(76);
        (await RunAsync("echo $REDISLOCK_ATTEMPT")).Output.ShouldBe("2\n");
    }

    [Fact]
    public async Task A_wait_that_ends_is_a_conflict_only_if_no_host_has_begun_the_occurrence()
    {
        await using var slow = Host(_due.AddMinutes(-1), Blocks);
        await slow.NextLineAsync();

        await using var same = Host(_due.AddMinutes(-1), "echo ran", "--wait", "0", "--json");
        Skipped(await same.EndAsync()).ShouldBe("busy");
        (await RunAsync("echo ran", "--wait", "0")).ExitCode.ShouldBe(75);
    }

    [Fact]
    public async Task A_line_that_another_command_or_schedule_keeps_from_running_says_so_and_fails_if_both_differ()
    {
        var hourly = $"{_due.Minute} * * * *";
        var daily = $"{_due.Minute} {_due.Hour} * * *";
        (await RunLineAsync(hourly, "echo", "incremental")).ShouldBe(new Redislock.Ended(0, "incremental\n", ""));

        var others = await Task.WhenAll(
            RunLineAsync(hourly, "echo", "incremental"), RunLineAsync(hourly, "echo", "full"),
            RunLineAsync(daily, "echo", "incremental"), RunLineAsync(daily, "echo", "full"));

        others.Select(line => (line.ExitCode, line.Output, line.Error.Contains("Each job needs its own --key", StringComparison.Ordinal)))
            .ShouldBe([(0, "", false), (0, "", true), (0, "", true), (75, "", true)]);
        others[3].Error.ShouldContain($"at {hourly} (UTC). Each job");
        others[3].Error.ShouldNotContain("incremental");
    }

    [Fact]
    public async Task A_command_that_takes_over_from_another_one_says_so_even_if_only_their_folders_differ()
    {
        var cron = $"{_due.Minute} * * * *";
        (await RunLineAsync(cron, "/bin/sh", "-c", "exit 3")).ShouldBe(new Redislock.Ended(3, "", ""));

        var other = await RunLineAsync(cron, "/bin/../bin/sh", "-c", "exit 3");

        other.ExitCode.ShouldBe(3);
        other.Error.ShouldContain("from another job, which is then not tried again");
    }

    private protected abstract Redislock Start(params IEnumerable<string> arguments);

    private static string? Skipped(Redislock.Ended ended)
    {
        (ended.ExitCode, ended.Output).ShouldBe((0, ""), ended.Error);
        return JsonDocument.Parse(ended.Error.TrimEnd().Split('\n')[^1]).RootElement.GetProperty("why").GetString();
    }

    /// <summary>Starts a host with a yearly schedule, so that the default wait exceeds the maximum duration of a timer.</summary>
    private Redislock Host(DateTimeOffset due, string script, params string[] options)
    {
        var local = due.ToOffset(TimeSpan.FromHours(5.5));
        string[] schedule = ["--cron", $"{local.Minute} {local.Hour} {local.Day} {local.Month} *", "--time-zone", "Asia/Kolkata"];
        return Start(["run", "--key", _job, "--application", "reports & more", .. schedule, .. options, "--", "sh", "-c", script]);
    }

    private async Task<Redislock.Ended> RunLineAsync(string cron, params string[] command)
    {
        await using var host = Start(["run", "--key", _job, "--cron", cron, "--", .. command]);
        return await host.EndAsync();
    }

    private async Task<Redislock.Ended> RunAsync(string script, params string[] options)
    {
        await using var host = Host(_due, script, options);
        return await host.EndAsync();
    }

    private Task UntilWaitingAsync(int hosts) => Eventually.BecomesTrueAsync(
        async () =>
        {
            await using var list = Start("list", _job, "--json");
            return (await list.EndAsync()).Output.Contains($"\"waiters\":{hosts}", StringComparison.Ordinal);
        },
        $"{hosts} hosts wait", TimeSpan.FromMinutes(1));
}

public sealed class CronOverRedisTests(RedisServerFixture redis) : CronContract, IClassFixture<RedisServerFixture>
{
    private protected override Redislock Start(params IEnumerable<string> arguments) => Redislock.Start(redis.Server, arguments);
}

public sealed class CronOverServiceTests(LockServerFixture service) : CronContract, IClassFixture<LockServerFixture>
{
    private protected override Redislock Start(params IEnumerable<string> arguments) => service.Server.Start(arguments);
}
