using System.Text.Json;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Jobs;

/// <summary>Tests <c>run --cron</c> on each store. Each process represents one host.</summary>
public abstract class CronContract
{
    // Prints the attempt number, and then exits with the code that the test writes to its standard input.
    private const string BlockingScript = "echo $REDISLOCK_ATTEMPT; read -r code; exit $code";

    private readonly string _job = $"job/{Guid.NewGuid():N}";

    // The start of the current minute.
    private readonly DateTimeOffset _due = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60 * 60);

    [Fact]
    public async Task One_host_runs_the_occurrence_and_late_hosts_skip_it_silently()
    {
        (await RunAsync("echo $REDISLOCK_OCCURRENCE")).ShouldBe(new Redislock.Result(0, $"{_due.UtcDateTime:s}Z\n", ""));

        (await RunAsync("echo again")).ShouldBe(new Redislock.Result(0, "", ""));
        await using var earlier = StartHost(_due.AddMinutes(-1), "echo earlier", "--json");
        GetSkipReason(await earlier.WaitForExitAsync()).ShouldBe("superseded");
    }

    [Fact]
    public async Task Waiting_host_takes_over_after_a_crash_or_a_failed_command()
    {
        await using var dying = StartHost(_due, BlockingScript, "--ttl", "5s");
        (await dying.NextLineAsync()).ShouldBe("1");
        await using var failing = StartHost(_due, BlockingScript);
        await WaitForWaitersAsync(1);
        await using var succeeding = StartHost(_due, BlockingScript);
        await WaitForWaitersAsync(2);

        dying.KillImmediately();
        (await failing.NextLineAsync()).ShouldBe("2");
        await using var spare = StartHost(_due, BlockingScript, "--json");
        await WaitForWaitersAsync(2);
        await failing.WriteAsync("7\n");
        (await succeeding.NextLineAsync()).ShouldBe("3");
        await succeeding.WriteAsync("0\n");

        (await failing.WaitForExitAsync()).ExitCode.ShouldBe(7);
        (await succeeding.WaitForExitAsync()).ExitCode.ShouldBe(0);
        GetSkipReason(await spare.WaitForExitAsync()).ShouldBe("already-completed");
    }

    [Fact]
    public async Task Failed_command_uses_an_attempt_but_a_shutdown_does_not()
    {
        await using var stopped = StartHost(_due, "trap 'exit 0' TERM; echo begun; while :; do sleep 0.1; done", "--attempts", "1");
        await stopped.NextLineAsync();
        stopped.Signal(Redislock.SigTerm);
        (await stopped.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Terminated);

        (await RunAsync("exit 3", "--attempts", "1")).ExitCode.ShouldBe(3);
        var givenUp = await RunAsync("echo ran", "--attempts", "1");

        givenUp.ExitCode.ShouldBe(ExitStatus.AttemptsExhausted);
        givenUp.Output.ShouldBe("");
        givenUp.Error.ShouldContain("has no attempts left");
    }

    [Fact]
    public async Task Occurrence_is_not_completed_by_a_command_that_lost_its_lock()
    {
        await using var broken = StartHost(_due, BlockingScript, "--ttl", "10m");
        await broken.NextLineAsync();
        await using var breaking = Start("break", _job, "--yes");
        await breaking.WaitForExitAsync();

        await broken.WriteAsync("0\n");

        (await broken.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Lost);
        (await RunAsync("echo $REDISLOCK_ATTEMPT")).Output.ShouldBe("2\n");
    }

    [Fact]
    public async Task Wait_timeout_is_a_conflict_only_if_no_host_has_started_the_occurrence()
    {
        await using var slow = StartHost(_due.AddMinutes(-1), BlockingScript);
        await slow.NextLineAsync();

        await using var same = StartHost(_due.AddMinutes(-1), "echo ran", "--wait", "0", "--json");
        GetSkipReason(await same.WaitForExitAsync()).ShouldBe("busy");
        (await RunAsync("echo ran", "--wait", "0")).ExitCode.ShouldBe(ExitStatus.Conflict);
    }

    [Fact]
    public async Task Jobs_that_share_a_key_warn_and_fail_if_both_command_and_schedule_differ()
    {
        var hourly = $"{_due.Minute} * * * *";
        var daily = $"{_due.Minute} {_due.Hour} * * *";
        (await RunCronLineAsync(hourly, "echo", "incremental")).ShouldBe(new Redislock.Result(0, "incremental\n", ""));

        var others = await Task.WhenAll(
            RunCronLineAsync(hourly, "echo", "incremental"), RunCronLineAsync(hourly, "echo", "full"),
            RunCronLineAsync(daily, "echo", "incremental"), RunCronLineAsync(daily, "echo", "full"));

        others.Select(result => result.ExitCode).ShouldBe([0, 0, 0, ExitStatus.Conflict]);
        others.Select(result => result.Output).ShouldBe(["", "", "", ""]);
        others.Select(HasWarning).ShouldBe([false, true, true, true]);
        others[3].Error.ShouldContain($"at {hourly} (UTC). Each job");
        others[3].Error.ShouldNotContain("incremental");

        static bool HasWarning(Redislock.Result result) => result.Error.Contains("Each job needs its own --key", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Takeover_by_a_command_with_a_different_path_produces_a_warning()
    {
        var cron = $"{_due.Minute} * * * *";
        (await RunCronLineAsync(cron, "/bin/sh", "-c", "exit 3")).ShouldBe(new Redislock.Result(3, "", ""));

        var other = await RunCronLineAsync(cron, "/bin/../bin/sh", "-c", "exit 3");

        other.ExitCode.ShouldBe(3);
        other.Error.ShouldContain("from another job, which will not be retried");
    }

    private protected abstract Redislock Start(params IEnumerable<string> arguments);

    private static string? GetSkipReason(Redislock.Result result)
    {
        result.ExitCode.ShouldBe(0, result.Error);
        result.Output.ShouldBe("", result.Error);
        var lastEvent = result.Error.TrimEnd().Split('\n')[^1];
        return JsonElement.Parse(lastEvent).GetProperty("why").GetString();
    }

    /// <summary>Starts a host with a yearly schedule, so that the default wait exceeds the maximum duration of a timer.</summary>
    private Redislock StartHost(DateTimeOffset due, string script, params string[] options)
    {
        var local = due.ToOffset(TimeSpan.FromHours(5.5)); // The offset of Asia/Kolkata, which has no daylight saving time.
        string[] schedule = ["--cron", $"{local.Minute} {local.Hour} {local.Day} {local.Month} *", "--time-zone", "Asia/Kolkata"];
        return Start(["run", "--key", _job, "--application", "reports & more", .. schedule, .. options, "--", "sh", "-c", script]);
    }

    private async Task<Redislock.Result> RunCronLineAsync(string cron, params string[] command)
    {
        await using var host = Start(["run", "--key", _job, "--cron", cron, "--", .. command]);
        return await host.WaitForExitAsync();
    }

    private async Task<Redislock.Result> RunAsync(string script, params string[] options)
    {
        await using var host = StartHost(_due, script, options);
        return await host.WaitForExitAsync();
    }

    private Task WaitForWaitersAsync(int hosts) => Eventually.BecomesTrueAsync(
        async () =>
        {
            await using var list = Start("list", _job, "--json");
            return (await list.WaitForExitAsync()).Output.Contains($"\"waiters\":{hosts}", StringComparison.Ordinal);
        },
        $"{hosts} hosts wait", TimeSpan.FromMinutes(1));
}

public sealed class CronOverRedisTests(RedisServerFixture redis) : CronContract, IClassFixture<RedisServerFixture>
{
    private protected override Redislock Start(params IEnumerable<string> arguments) => Redislock.Start(redis.Server, arguments);
}

[Extended]
public sealed class CronOverServiceTests(LockServerFixture service) : CronContract, IClassFixture<LockServerFixture>
{
    private protected override Redislock Start(params IEnumerable<string> arguments) => service.Server.Start(arguments);
}
