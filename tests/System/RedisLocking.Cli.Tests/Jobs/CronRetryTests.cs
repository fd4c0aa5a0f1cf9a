using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Jobs;

/// <summary>Tests <c>run --cron</c> six hours after its occurrence.</summary>
[Extended]
public sealed class CronRetryTests
{
    private readonly DateTimeOffset _due = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60 * 60).AddHours(-6);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Mistimed_start_runs_once_for_each_requested_retry_of_its_schedule(bool usesService)
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = usesService ? await LockServer.StartAsync($"Redis:ConnectionString={redis.ConnectionString}") : null;
        Task<Redislock.Result> RunAsync(params string[] arguments) => service?.RunAsync(arguments) ?? Redislock.RunAsync(redis, arguments);
        var options = new RedisLockOptions { ConnectionString = redis.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) };
        await using var locks = new RedisLockProvider(options);
        var job = locks.Job("backup", new() { MaxAttempts = 1, Scheduler = new("Shop") });
        await Should.ThrowAsync<IOException>(() => job.RunOnceAsync(_due, (_, _) => throw new IOException("The disk is full.")));

        await RunAsync("retry", "backup");
        ShouldBeMistimed(await RunAsync(CreateCronLine(_due.AddHours(1), "echo other schedule")));
        (await RunAsync(CreateCronLine(_due, "exit 9"))).ExitCode.ShouldBe(9);
        ShouldBeMistimed(await RunAsync(CreateCronLine(_due, "echo not requested")));

        await RunAsync("retry", "backup");
        var retried = await RunAsync(CreateCronLine(_due, "echo $REDISLOCK_OCCURRENCE $REDISLOCK_ATTEMPT"));
        retried.ShouldBe(new Redislock.Result(0, $"{_due.UtcDateTime:s}Z 3\n", ""));
        (await job.GetStatusAsync()).LastCompleted.ShouldBe(_due);
        ShouldBeMistimed(await RunAsync(CreateCronLine(_due, "echo already complete")));
    }

    [Fact]
    public async Task Mistimed_start_is_a_usage_error_even_if_Redis_is_unreachable()
    {
        string address;
        await using (var stopped = await RedisServer.StartAsync())
            address = stopped.ConnectionString;

        await using var host = Redislock.Start(address, ["--timeout", "500ms", .. CreateCronLine(_due, "echo ran")]);
        var result = await host.WaitForExitAsync();

        ShouldBeMistimed(result);
        result.Error.ShouldContain("unknown whether a retry was requested");
    }

    private static string[] CreateCronLine(DateTimeOffset due, string script) =>
        ["run", "--key", "backup", "--application", "Shop", "--attempts", "1", "--cron", $"{due.Minute} {due.Hour} * * *", "--", "sh", "-c", script];

    private static void ShouldBeMistimed(Redislock.Result result)
    {
        result.ExitCode.ShouldBe(ExitStatus.Usage);
        result.Output.ShouldBeEmpty();
        result.Error.ShouldContain("in the time zone UTC is not due");
    }
}
