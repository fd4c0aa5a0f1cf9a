using RedisLocking.Cli.Tests.Driving;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Docs;

/// <summary>Runs the alert command of docs/operations/monitoring.md on healthy and broken jobs.</summary>
[Extended]
public sealed class JobAlertTests : IAsyncLifetime
{
    private readonly DateTimeOffset _lastNight = GetCurrentMinute().AddHours(-6);
    private RedisServer _redis = null!;
    private RedisLockProvider _locks = null!;

    private JobOptions Nightly => new() { Scheduler = new("Shop") { Schedule = $"{GetDailyCron(_lastNight)} (UTC)" } };

    public async ValueTask InitializeAsync()
    {
        _redis = await RedisServer.StartAsync();
        _locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = _redis.ConnectionString, OperationDeadline = TestTimeouts.ServerCall });
    }

    public async ValueTask DisposeAsync()
    {
        await _locks.DisposeAsync();
        await _redis.DisposeAsync();
    }

    [Fact]
    public async Task Alert_is_silent_for_healthy_new_and_running_jobs()
    {
        await _locks.Job("healthy", Nightly).RunOnceAsync(_lastNight, (_, _) => Task.CompletedTask);
        await _locks.Job("new", Nightly).RecordSchedulerAsync(DateTimeOffset.UtcNow);

        var outcome = await _locks.Job("running", Nightly).RunOnceAsync(_lastNight, async (_, _) => (await RunAlertAsync()).ShouldSucceed());

        outcome.ShouldBe(JobOutcome.Completed);
    }

    [Fact]
    public async Task Alert_lists_exactly_the_broken_jobs()
    {
        var previousNight = _lastNight.AddDays(-1);
        await _locks.Job("healthy", Nightly).RunOnceAsync(_lastNight, (_, _) => Task.CompletedTask);
        await FailAsync("abandoned", Nightly with { MaxAttempts = 1 });
        await FailAsync("never-succeeded", new JobOptions());
        await _locks.Job("stopped", Nightly).RecordSchedulerAsync(previousNight);

        await _locks.Job("paused", Nightly).RecordSchedulerAsync(previousNight);
        await using var pause = await _locks.Mutex("paused").AcquireAsync(TimeSpan.Zero);

        await _locks.Job("not-retried", Nightly).RunOnceAsync(previousNight, (_, _) => Task.CompletedTask);
        await _redis.CliAsync("HSET", "locks:{not-retried}:job", "success", $"{previousNight.ToUnixTimeMilliseconds()}");
        await FailAsync("not-retried", Nightly);

        await FailAsync("unknown", Nightly);
        await _redis.CliAsync("HDEL", "locks:{unknown}:job", "limit", "limits");

        await ShouldReportAsync("abandoned", "never-succeeded", "stopped", "paused", "not-retried", "unknown");
    }

    [Fact]
    public async Task Documented_crontab_line_kills_a_hung_script_with_its_child_and_triggers_the_alert()
    {
        // The child ignores SIGTERM. If it survived, it would write to the inherited output, which is read until every process has closed it.
        const string Script = """sh -c '(trap "" TERM; sleep 20; echo survived) & wait'""";
        var line = Document.GetCodeBlocks(RepositoryRoot.Read("docs/cli.md"), "cron").Single();
        var command = line.Split("/usr/local/bin/")[1]
            .Replace("0 3 * * *", GetDailyCron(GetCurrentMinute()))
            .Replace("Europe/Berlin", "UTC")
            .Replace("2h /opt/reports/nightly.sh", $"1s {Script}");

        var hosts = await Task.WhenAll(RunShellAsync(command), RunShellAsync(command));

        const int Killed = 137;
        hosts.Select(host => host.ExitCode).ShouldBe([Killed, Killed]);
        hosts.Select(host => host.Output).ShouldBe(["", ""]);
        (await _locks.Administration.ListJobsAsync()).Jobs.ShouldHaveSingleItem().State.ShouldBe(JobState.Abandoned);
        await ShouldReportAsync("nightly-report");
    }

    [Fact]
    public async Task Alert_fails_if_the_list_is_empty_or_unavailable()
    {
        var empty = await RunAlertAsync();
        await _locks.Job("new", Nightly).RecordSchedulerAsync(DateTimeOffset.UtcNow);
        _redis.Pause();
        var unavailable = await RunAlertAsync(timeout: "1s");
        _redis.Resume();

        empty.ExitCode.ShouldNotBe(0);
        empty.Errors.ShouldContain("No jobs are listed");
        unavailable.ExitCode.ShouldNotBe(0);
        unavailable.Errors.ShouldContain("unavailable");
    }

    private static DateTimeOffset GetCurrentMinute() => DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60 * 60);

    private static string GetDailyCron(DateTimeOffset time) => $"{time.Minute} {time.Hour} * * *";

    private async Task FailAsync(string name, JobOptions options) =>
        await Should.ThrowAsync<IOException>(() => _locks.Job(name, options).RunOnceAsync(_lastNight, (_, _) => throw new IOException("The disk is full.")));

    private async Task ShouldReportAsync(params string[] names)
    {
        var alert = await RunAlertAsync();
        alert.ExitCode.ShouldNotBe(0);
        alert.Errors.Trim().Split("Check these jobs: ")[^1].Split(", ").ShouldBe(names, ignoreOrder: true);
    }

    private Task<CommandResult> RunAlertAsync(string timeout = "30s")
    {
        var section = Document.GetSection(RepositoryRoot.Read("docs/operations/monitoring.md"), "Alerts");
        return RunShellAsync(Document.GetCodeBlocks(section, "bash").Single(), timeout);
    }

    private Task<CommandResult> RunShellAsync(string script, string timeout = "30s")
    {
        var tool = string.Join(' ', Redislock.Command.Select(word => $"'{word}'"));
        var shell = new Command("sh", "-c", $"redislock() {{ {tool} \"$@\"; }}\n{script}");
        shell.Environment["REDISLOCK_REDIS"] = _redis.ConnectionString;
        shell.Environment["REDISLOCK_TIMEOUT"] = timeout;
        shell.Environment["REDISLOCK_PREFIX"] = null;
        shell.Environment["REDISLOCK_SERVER"] = null;
        return shell.RunAsync();
    }
}
