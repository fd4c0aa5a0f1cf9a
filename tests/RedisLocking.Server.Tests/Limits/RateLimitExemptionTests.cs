using System.Net;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Limits;

/// <summary>Tests which requests succeed while the rate limit of their API key is exhausted.</summary>
[Tier.Unit]
public sealed class RateLimitExemptionTests
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);

    [Fact]
    public async Task Holder_renews_completes_its_job_and_releases_while_the_rate_limit_is_exhausted()
    {
        await using var service = await StartAsync(allowedRequests: 2);
        var body = new { occurrence = "2024-01-01T03:00:00Z" };
        var lease = (await service.Http.PostAsync("/v1/locks/a")).Lease;
        await service.Http.PostAsync($"{lease}/job/begin", body);
        (await service.Http.PostAsync("/v1/locks/b")).Status.ShouldBe(HttpStatusCode.TooManyRequests);

        (await service.Http.PutAsync(lease)).Status.ShouldBe(HttpStatusCode.OK);
        (await service.Http.PostAsync($"{lease}/job/complete", body)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await service.Http.DeleteAsync(lease)).Status.ShouldBe(HttpStatusCode.NoContent);

        (await service.Http.PutAsync(lease)).Status.ShouldBe(HttpStatusCode.TooManyRequests);
    }

    [Fact]
    public async Task Leases_that_were_acquired_elsewhere_are_exempt_from_the_rate_limit()
    {
        await using var service = await StartAsync(allowedRequests: 0);

        for (var index = 0; index <= RateLimitExemptions.MaxMissesPerSecond; index++)
        {
            (await service.Http.PutAsync(GetPath(await DetachAsync(service, $"renewed:{index}")))).Status.ShouldBe(HttpStatusCode.OK);
            (await service.Http.DeleteAsync(GetPath(await DetachAsync(service, $"released:{index}")))).Status.ShouldBe(HttpStatusCode.NoContent);
        }
    }

    [Fact]
    public async Task Malformed_handle_and_handle_that_received_410_are_rate_limited()
    {
        await using var service = await StartAsync(allowedRequests: 0);
        var released = await CreateReleasedLeaseAsync(service);

        (await service.Http.PutAsync(released[..^4])).Status.ShouldBe(HttpStatusCode.TooManyRequests);
        (await service.Http.PutAsync(released)).Status.ShouldBe(HttpStatusCode.Gone);
        (await service.Http.PutAsync(released)).Status.ShouldBe(HttpStatusCode.TooManyRequests);
        (await service.Http.DeleteAsync(released)).Status.ShouldBe(HttpStatusCode.TooManyRequests);
    }

    [Fact]
    public async Task Many_different_invalid_handles_are_rate_limited_without_affecting_known_holders()
    {
        await using var service = await StartAsync(allowedRequests: 1);
        var acquiredHere = (await service.Http.PostAsync("/v1/locks/a")).Lease;
        var renewedHere = GetPath(await DetachAsync(service, "b"));
        await service.Http.PutAsync(renewedHere);

        for (var index = 0; index < RateLimitExemptions.MaxMissesPerSecond; index++)
            (await service.Http.PutAsync(await CreateReleasedLeaseAsync(service))).Status.ShouldBe(HttpStatusCode.Gone);

        var invalid = await CreateReleasedLeaseAsync(service);
        (await service.Http.PutAsync(invalid)).Status.ShouldBe(HttpStatusCode.TooManyRequests);
        (await service.Http.PutAsync(acquiredHere)).Status.ShouldBe(HttpStatusCode.OK);
        (await service.Http.PutAsync(renewedHere)).Status.ShouldBe(HttpStatusCode.OK);
        _time.Advance(TimeSpan.FromSeconds(1));
        (await service.Http.PutAsync(invalid)).Status.ShouldBe(HttpStatusCode.Gone);
    }

    [Theory]
    [InlineData("lock", "order:", HttpStatusCode.OK)]
    [InlineData("lock", "cart:", HttpStatusCode.TooManyRequests)]
    [InlineData("read", "order:", HttpStatusCode.TooManyRequests)]
    public async Task Renewal_is_exempt_from_the_rate_limit_only_if_its_API_key_allows_it(string scope, string prefix, HttpStatusCode expected)
    {
        var key = NewApiKey.Create();
        await using var service = await StartAsync(
            allowedRequests: 0,
            "Service:ApiKeys:0:Name=shop",
            $"Service:ApiKeys:0:Hash={key.Hash}",
            $"Service:ApiKeys:0:Scopes:0={scope}",
            $"Service:ApiKeys:0:Prefixes:0={prefix}");
        using var client = service.Http.WithApiKey(key.Key);
        var lease = GetPath(await DetachAsync(service, "order:1"));

        (await client.PutAsync(lease)).Status.ShouldBe(expected);
        (await service.Http.PutAsync(lease)).Status.ShouldBe(HttpStatusCode.TooManyRequests);
    }

    private static string GetPath(LeaseHandle handle) => $"/v1/leases/{handle.Value}";

    private static async Task<LeaseHandle> DetachAsync(TestService service, string name)
    {
        await using var lease = await service.Services.GetRequiredService<ILockProvider>().Mutex(name).AcquireAsync(TimeSpan.Zero);
        return await lease.DetachAsync(TimeSpan.FromMinutes(10));
    }

    private static async Task<string> CreateReleasedLeaseAsync(TestService service)
    {
        var handle = await DetachAsync(service, "released");
        await service.Services.GetRequiredService<ILockProvider>().Attach(handle).ReleaseAsync();
        return GetPath(handle);
    }

    // The framework's limiters use the system clock, so the service gets one that isn't replenished during a test.
    private async Task<TestService> StartAsync(int allowedRequests, params string[] settings)
    {
        var window = new FixedWindowRateLimiterOptions { PermitLimit = allowedRequests + 1, Window = TimeSpan.FromDays(1) };
        var service = await TestService.StartAsync("Development", settings, services => services
            .AddSingleton<TimeProvider>(_time)
            .AddSingleton(_ => PartitionedRateLimiter.Create<HttpContext, int>(_ => RateLimitPartition.GetFixedWindowLimiter(0, _ => window)))
            .AddOptions<RateLimiterOptions>().PostConfigure<PartitionedRateLimiter<HttpContext>>((options, limiter) => options.GlobalLimiter = limiter));

        // A limiter needs at least one permit, so use up the additional one.
        await service.Http.GetAsync("/v1/locks/unused");
        return service;
    }
}
