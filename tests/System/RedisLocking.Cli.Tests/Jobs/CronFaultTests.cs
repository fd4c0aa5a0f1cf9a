using RedisLocking.Cli.Tests.Driving;
using static RedisLocking.Cli.Tests.Driving.ScriptedService;

namespace RedisLocking.Cli.Tests.Jobs;

/// <summary>Tests <c>run --cron</c> with a lock service that fails, is outdated, or has a different clock.</summary>
public sealed class CronFaultTests
{
    // The start of the current minute.
    private readonly DateTimeOffset _due = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 60 * 60);

    [Fact]
    public async Task Every_cron_step_is_retried_after_an_outage_and_a_recorded_run_succeeds()
    {
        var failedPaths = new HashSet<string>();
        await using var service = new ScriptedService(request =>
        {
            var isFirstAttempt = failedPaths.Add(request.Path);
            if (isFirstAttempt)
                return CreateOutageResponse(request.Path);

            return GetStep(request.Path) switch
            {
                "job" when request.Method == "GET" => CreateStatusResponse(_due),
                "job" => Acquired,
                "begin" => new Response(200, """{"attempt":1}"""),
                "complete" => new Response(204),
                _ => request.Method == "DELETE" ? Problem(410, "lease-gone") : Acquired,
            };
        });

        (await RunAsync(service)).ShouldBe(new Redislock.Result(0, "ran\n", ""));

        service.Requests.Count(sent => sent.Method == "GET" || sent.Path.Contains("/job/", StringComparison.Ordinal)).ShouldBe(7);

        // The first acquire request fails with an error that the wait loop doesn't retry.
        static Response CreateOutageResponse(string path)
        {
            if (path == "/v1/locks/job")
                return new Response(500);

            return path.EndsWith("/complete", StringComparison.Ordinal) ? new Response(404) : Problem(503, "unavailable");
        }
    }

    [Fact]
    public async Task Occurrence_superseded_while_waiting_exits_with_75()
    {
        await using var service = new ScriptedService(request => request switch
        {
            { Number: 1 } => CreateStatusResponse(_due),
            { Method: "GET" } => new Response(200, $$"""{"now":"{{_due:O}}","lastStarted":"{{_due.AddDays(1):O}}","attempts":1}"""),
            _ when request.Path.Contains("/begin?", StringComparison.Ordinal) => new Response(200, """{"outcome":"superseded"}"""),
            _ => Acquired,
        });

        var result = await RunAsync(service);

        result.ExitCode.ShouldBe(ExitStatus.Conflict);
        result.Output.ShouldBe("");
    }

    [Fact]
    public async Task Host_whose_clock_is_ahead_waits_for_the_clock_of_the_store()
    {
        var requestTimestamps = new List<long>();
        await using var service = new ScriptedService(request =>
        {
            requestTimestamps.Add(TimeProvider.System.GetTimestamp());
            return request.Method == "GET" ? CreateStatusResponse(_due.AddSeconds(-2)) : Problem(403, "forbidden");
        });

        await RunAsync(service);

        // The store's clock is 2 seconds before the occurrence, so the host waits that long before its next request.
        TimeProvider.System.GetElapsedTime(requestTimestamps[0], requestTimestamps[1]).ShouldBeGreaterThan(TimeSpan.FromSeconds(1.9));
    }

    [Fact]
    public async Task Wrong_date_is_rejected_before_acquiring_the_lock()
    {
        await using var service = new ScriptedService(_ => CreateStatusResponse(_due.AddDays(-1)));

        var result = await RunAsync(service);

        result.ExitCode.ShouldBe(ExitStatus.Usage);
        result.Error.ShouldContain("Check the clocks and the time zone.");
        service.Requests.ShouldHaveSingleItem();
    }

    /// <summary>Returns the last path segment, such as <c>begin</c> for <c>/v1/leases/A/job/begin?application=shop</c>.</summary>
    private static string GetStep(string path) => path.Split('?')[0].Split('/')[^1];

    private static Response CreateStatusResponse(DateTimeOffset now) => new(200, $$"""{"name":"job","now":"{{now:O}}","attempts":0}""");

    private async Task<Redislock.Result> RunAsync(ScriptedService service)
    {
        await using var run = Redislock.StartWith(
            new() { ["REDISLOCK_SERVER"] = service.Address }, "run", "--key", "job", "--ttl", "10m", "--cron",
            $"{_due.Minute} {_due.Hour} * * *",
            "--", "echo", "ran");
        return await run.WaitForExitAsync();
    }
}
