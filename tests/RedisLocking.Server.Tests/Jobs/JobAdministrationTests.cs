using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Server.Tests.ApiKeys;
using RedisLocking.Server.Tests.Dashboard;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Jobs;

/// <summary>Tests the endpoints that list, retry and run jobs.</summary>
[Tier.Unit]
public sealed class JobAdministrationTests
{
    private static readonly object RetryBody = new { occurrence = FailedJob.Occurrence, attempts = 1 };

    [Fact]
    public async Task Job_list_is_paged_and_limited_to_the_prefixes_of_the_API_key()
    {
        await using var service = await TestService.StartAsync(PrefixedKeys.Settings);
        using var client = service.Http.WithApiKey(PrefixedKeys.Restricted);
        var locks = service.Services.GetRequiredService<ILockProvider>();
        await FailedJob.CreateAsync(locks, "billing:export");
        await FailedJob.CreateAsync(locks, "order:export");

        var first = await client.GetAsync("/v1/jobs?size=1");
        var second = await client.GetAsync($"/v1/jobs?size=1&cursor={first["next"]}");

        first["jobs"].ShouldBe("[]");
        second["jobs"].ShouldStartWith("""[{"name":"order:export","state":"abandoned",""");
        second["next"].ShouldBeEmpty();
        (await client.GetAsync("/v1/jobs?cursor=invalid")).Status.ShouldBe(HttpStatusCode.BadRequest);
    }

    [Theory]
    [InlineData("admin", HttpStatusCode.Accepted, 1)]
    [InlineData("read", HttpStatusCode.Forbidden, 0)]
    [InlineData("lock", HttpStatusCode.Forbidden, 0)]
    public async Task Retry_requires_the_admin_scope_and_is_logged_with_the_name_of_the_key(string scope, HttpStatusCode status, int logCount)
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var settings = DashboardService.CreateKeySettings(0, "on-call", "test-key", scope);
        await using var service = await TestService.StartAsync("Development", settings, services => services.AddSingleton<ILoggerFactory>(log));
        using var client = service.Http.WithApiKey("test-key");
        await FailedJob.CreateAsync(service.Services.GetRequiredService<ILockProvider>(), "night/report");

        (await client.PostAsync("/v1/job-retries/night/report", RetryBody)).Status.ShouldBe(status);

        log.Count("on-call requested a retry of job 'night/report' for 2024-01-01 02:00:00Z").ShouldBe(logCount);
    }

    [Theory]
    [InlineData("2024-01-01T02:00:00Z", 1, "not-retryable", "already complete")]
    [InlineData("2023-12-31T02:00:00Z", 1, "not-retryable", "later occurrence")]
    [InlineData("2024-01-01T02:00:00.5Z", 1, "bad-request", "whole seconds")]
    [InlineData("2024-01-01T02:00:00Z", -1, "bad-request", "attempts")]
    public async Task Rejected_retry_reports_the_reason(string occurrence, int attempts, string problem, string reason)
    {
        await using var service = await TestService.StartAsync();
        await service.Services.GetRequiredService<ILockProvider>().Job("report").RunOnceAsync(FailedJob.Occurrence, (_, _) => Task.CompletedTask);

        var response = await service.Http.PostAsync("/v1/job-retries/report", new { occurrence, attempts });

        response.Problem.ShouldBe(problem);
        response["detail"].ShouldContain(reason);
    }

    [Fact]
    public async Task Job_name_that_a_proxy_reduced_to_nothing_is_restored_instead_of_listing_the_jobs()
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.GetAsync("/v1/jobs/", ("RedisLocking-Name", "%2F")))["name"].ShouldBe("/");
    }

    [Theory]
    [InlineData("admin", HttpStatusCode.Accepted, 1)]
    [InlineData("read", HttpStatusCode.Forbidden, 0)]
    [InlineData("lock", HttpStatusCode.Forbidden, 0)]
    public async Task Run_request_requires_the_admin_scope_and_is_logged_with_the_name_of_the_key(string scope, HttpStatusCode status, int logCount)
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var settings = DashboardService.CreateKeySettings(0, "on-call", "test-key", scope);
        await using var service = await TestService.StartAsync("Development", settings, services => services.AddSingleton<ILoggerFactory>(log));
        using var client = service.Http.WithApiKey("test-key");
        await RecordHostedJobAsync(service, "night/report");

        (await client.PostAsync("/v1/job-runs/night/report")).Status.ShouldBe(status);

        log.Count("on-call requested an extra run of job 'night/report'").ShouldBe(logCount);
        var run = (await client.GetAsync("/v1/jobs/night/report"))["lastRequestedRun"];
        run.StartsWith("""{"state":"requested","requestedAt":""", StringComparison.Ordinal).ShouldBe(status == HttpStatusCode.Accepted, run);
    }

    [Theory]
    [InlineData("order:report", HttpStatusCode.Accepted)]
    [InlineData("billing:report", HttpStatusCode.Forbidden)]
    public async Task Run_request_is_limited_to_the_prefixes_of_the_API_key(string name, HttpStatusCode status)
    {
        await using var service = await TestService.StartAsync(
            [.. DashboardService.CreateKeySettings(0, "on-call", "test-key", "admin"), "Service:ApiKeys:0:Prefixes:0=order:"]);
        using var client = service.Http.WithApiKey("test-key");
        await RecordHostedJobAsync(service, name);

        (await client.PostAsync($"/v1/job-runs/{name}")).Status.ShouldBe(status);
    }

    [Theory]
    [InlineData("unknown", "not-runnable", "has no record")]
    [InlineData("crontab", "not-runnable", "not hosted with AddCronJob")]
    [InlineData("hosted?requestedRunCount=1", "not-runnable", "number of requested runs has changed")]
    [InlineData("hosted?requestedRunCount=-1", "bad-request", "0 or more")]
    [InlineData("hosted?requestedRunCount=x", "bad-request", "wrong type")]
    public async Task Rejected_run_request_reports_the_reason(string target, string problem, string reason)
    {
        await using var service = await TestService.StartAsync();
        await FailedJob.CreateAsync(service.Services.GetRequiredService<ILockProvider>(), "crontab", "0 2 * * * (UTC)");
        await RecordHostedJobAsync(service, "hosted");

        var response = await service.Http.PostAsync($"/v1/job-runs/{target}");

        response.Problem.ShouldBe(problem);
        response["detail"].ShouldContain(reason);
    }

    private static async Task RecordHostedJobAsync(TestService service, string name)
    {
        var job = service.Services.GetRequiredService<ILockProvider>().Job(name, new() { Scheduler = new("Shop") { Schedule = "@daily (UTC)" } });
        await job.RecordSchedulerAsync(FailedJob.Occurrence);
    }
}
