using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Jobs;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Jobs;

/// <summary>Tests the endpoints that run a job once per occurrence.</summary>
[Tier.Redis]
public sealed class JobTests(RedisServerFixture redis)
{
    private const string Monday = "2024-01-01T03:00:00Z";
    private const string Tuesday = "2024-01-02T03:00:00Z";

    [Theory]
    [InlineData("memory")]
    [InlineData("redis")]
    public async Task Occurrence_runs_once_across_HTTP_clients_and_the_library(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        (await service.Http.GetAsync("/v1/jobs/night/report"))["lastStarted"].ShouldBeEmpty();
        var first = await service.Http.PostAsync("/v1/locks/night/report");

        // Send each step twice, as a client does after a lost response.
        for (var copy = 0; copy < 2; copy++)
            (await SendAsync(service, first, "begin", new { occurrence = Tuesday })).Text.ShouldBe("""{"attempt":1}""");
        for (var copy = 0; copy < 2; copy++)
            (await SendAsync(service, first, "complete", new { occurrence = Tuesday })).Status.ShouldBe(HttpStatusCode.NoContent);
        await service.Http.DeleteAsync(first.Lease);

        var status = (await service.Http.GetAsync("/v1/jobs/night/report")).Json;
        var completed = status.GetProperty("lastCompleted").GetDateTimeOffset();
        completed.ShouldBe(new DateTimeOffset(2024, 1, 2, 3, 0, 0, TimeSpan.Zero));
        status.GetProperty("lastSuccess").GetDateTimeOffset().ShouldBeInRange(completed, status.GetProperty("now").GetDateTimeOffset());
        (await service.Services.GetRequiredService<ILockProvider>().Job("night/report").RunOnceAsync(completed, (_, _) => Task.CompletedTask))
            .ShouldBe(JobOutcome.AlreadyCompleted);
        var late = await service.Http.PostAsync("/v1/locks/night/report");
        string[] equivalentTimes = [Tuesday, "2024-01-02T04:00:00+01:00", "2024-01-02 03:00:00.000z", "2024-01-01T22:00-05:00", "2024-01-02T05:00:00+0200"];
        foreach (var equivalentTime in equivalentTimes)
            (await SendAsync(service, late, "begin", new { occurrence = equivalentTime })).Text.ShouldBe("""{"outcome":"already-completed"}""", equivalentTime);
        (await SendAsync(service, late, "begin", new { occurrence = "2024-01-02T03:00:00.000000000Z" }))["outcome"].ShouldBe("already-completed");
        (await SendAsync(service, late, "begin", new { occurrence = Monday }))["outcome"].ShouldBe("superseded");
    }

    [Theory]
    [InlineData("memory")]
    [InlineData("redis")]
    public async Task Lost_lease_cannot_complete_a_job_and_only_canceled_attempts_are_not_counted(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var twoAttempts = new { occurrence = Monday, maxAttempts = 2 };
        var lost = await service.Http.PostAsync("/v1/locks/report");
        await SendAsync(service, lost, "begin", twoAttempts);

        // Force-release the lock during the first attempt.
        await service.Http.DeleteAsync("/v1/locks/report");

        (await SendAsync(service, lost, "complete", new { occurrence = Monday })).Problem.ShouldBe("lease-gone");
        (await SendAsync(service, lost, "begin", twoAttempts)).Problem.ShouldBe("lease-gone");

        var stopped = await service.Http.PostAsync("/v1/locks/report");
        (await SendAsync(service, stopped, "begin", twoAttempts))["attempt"].ShouldBe("2");
        (await SendAsync(service, stopped, "cancel", new { attempt = 2 })).Status.ShouldBe(HttpStatusCode.NoContent);
        await service.Http.DeleteAsync(stopped.Lease);
        var failed = await service.Http.PostAsync("/v1/locks/report");
        (await SendAsync(service, failed, "begin", twoAttempts))["attempt"].ShouldBe("2");
        await service.Http.DeleteAsync(failed.Lease);
        var exhausted = await service.Http.PostAsync("/v1/locks/report");
        (await SendAsync(service, exhausted, "begin", twoAttempts))["outcome"].ShouldBe("given-up");
    }

    [Theory]
    [InlineData("memory")]
    [InlineData("redis")]
    public async Task Completing_an_older_occurrence_returns_400_and_keeps_the_lease(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var held = await service.Http.PostAsync("/v1/locks/report");
        await SendAsync(service, held, "begin?application=shop&schedule=nightly", new { occurrence = Tuesday });

        var rejected = await SendAsync(service, held, "complete", new { occurrence = Monday });

        rejected.Status.ShouldBe(HttpStatusCode.BadRequest);
        rejected["detail"].ShouldContain("The lease still holds the lock");
        (await SendAsync(service, held, "complete", new { occurrence = Tuesday })).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.GetAsync("/v1/jobs/report")).Json.GetProperty("startedBy").GetRawText()
            .ShouldBe("""{"application":"shop","environment":null,"schedule":"nightly"}""");
    }

    [Fact]
    public async Task Invalid_job_request_returns_400_and_starts_no_attempt()
    {
        await using var service = await TestService.StartAsync();
        var mutex = await service.Http.PostAsync("/v1/locks/report");
        var permit = await service.Http.PostAsync("/v1/locks/pool", new { permits = 2 });
        var leader = await service.Http.PostAsync("/v1/elections/billing", new { value = "" });

        foreach (var (lease, step, body, expected) in new (ServiceResponse, string, object?, string)[]
        {
            (mutex, "begin", null, "a JSON object with occurrence"),
            (mutex, "begin", new { occurrence = (string?)null }, "with its offset"),
            (mutex, "begin", new { occurrence = "2024-01-01T03:00:00" }, "with its offset"),
            (mutex, "begin", new { occurrence = "2024-01-01T03:00:00.5Z" }, "in whole seconds"),
            (mutex, "begin", new { occurrence = "9999-01-01T03:00:00Z" }, "at most 10 minutes ahead"),
            (mutex, "complete", new { occurrence = "9999-01-01T03:00:00Z" }, "at most 10 minutes ahead"),
            (mutex, "begin", new { occurrence = Monday, maxAttempts = 0 }, "maxAttempts must be 1 or more"),
            (mutex, "begin?application=a%0Ab", new { occurrence = Monday }, "without control characters"),
            (mutex, "begin?schedule=nightly", new { occurrence = Monday }, "schedule requires application"),
            (mutex, "cancel", new { attempt = 0 }, "attempt must be 1 or more"),
            (permit, "begin", new { occurrence = Monday }, "one mutex"),
            (leader, "begin", new { occurrence = Monday }, "one mutex"),
        })
        {
            var response = await SendAsync(service, lease, step, body);
            response.Status.ShouldBe(HttpStatusCode.BadRequest, expected);
            response["detail"].ShouldContain(expected);
        }

        (await service.Http.GetAsync("/v1/jobs/report"))["attempts"].ShouldBe("0");
    }

    [Theory]
    [InlineData("lock", "rep", HttpStatusCode.OK, HttpStatusCode.OK)]
    [InlineData("read", "rep", HttpStatusCode.OK, HttpStatusCode.Forbidden)]
    [InlineData("store", "rep", HttpStatusCode.Forbidden, HttpStatusCode.Forbidden)]
    [InlineData("lock", "order:", HttpStatusCode.Forbidden, HttpStatusCode.Forbidden)]
    public async Task Key_allows_only_the_job_operations_in_its_scope_and_prefix(
        string scope, string prefix, HttpStatusCode readStatus, HttpStatusCode beginStatus)
    {
        var key = NewApiKey.Create();
        await using var service = await TestService.StartAsync(
            "Service:ApiKeys:0:Name=cron",
            $"Service:ApiKeys:0:Hash={key.Hash}",
            $"Service:ApiKeys:0:Scopes:0={scope}",
            $"Service:ApiKeys:0:Prefixes:0={prefix}");
        using var client = service.Http.WithApiKey(key.Key);
        var lease = await service.Services.GetRequiredService<ILockProvider>().Mutex("report").TryAcquireDetachedAsync(TimeSpan.Zero);
        var handle = JsonSerializer.SerializeToElement(lease).GetString();

        (await client.GetAsync("/v1/jobs/report")).Status.ShouldBe(readStatus);
        (await client.PostAsync($"/v1/leases/{handle}/job/begin", new { occurrence = Monday })).Status.ShouldBe(beginStatus);
    }

    private static Task<ServiceResponse> SendAsync(TestService service, ServiceResponse acquired, string step, object? body) =>
        service.Http.PostAsync($"{acquired.Lease}/job/{step}", body);
}
