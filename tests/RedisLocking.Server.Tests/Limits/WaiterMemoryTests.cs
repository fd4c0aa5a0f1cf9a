using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.Server.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Limits;

/// <summary>Tests that waiters, candidates and streams count toward one memory limit.</summary>
[Tier.Unit]
public sealed class WaiterMemoryTests : IAsyncLifetime
{
    private const int BodyBudget = 8 * 1024 * 1024;

    // Enough for multiple plain waiters and one candidate with a large value, but not for two such candidates.
    private const int WaiterBudget = 280 * 1024;

    private static readonly string LargeValue = new('a', 64_000);

    private TestService _service = null!;

    private WaiterLimit Limit => _service.Services.GetRequiredService<WaiterLimit>();

    public async ValueTask InitializeAsync() => _service = await TestService.StartAsync("Development", [], services => services
        .AddSingleton(_ => new WaiterLimit(maxCount: 100, WaiterBudget))
        .AddSingleton(_ => TestMemory.Create(BodyBudget, new FakeTimeProvider()))
        .AddSingleton<IIdempotencyRecords>(provider => new InterruptedRecords(ActivatorUtilities.CreateInstance<InMemoryIdempotencyRecords>(provider))));

    public ValueTask DisposeAsync() => _service.DisposeAsync();

    [Fact]
    public async Task Candidate_gets_429_while_the_values_of_other_candidates_use_the_memory()
    {
        var leader = await CampaignAsync("");
        var candidate = CampaignAsync(LargeValue);
        await WaitUntilCandidateIsQueuedAsync();

        var rejected = await CampaignAsync(LargeValue);

        rejected.Status.ShouldBe(HttpStatusCode.TooManyRequests);
        rejected.Headers["Retry-After"].ShouldBe("1");
        Limit.RejectedCount.ShouldBe(1);

        // A waiter without a large value still fits.
        (await _service.Http.PostAsync("/v1/locks/a", new { wait = "55s" })).Status.ShouldBe(HttpStatusCode.Created);

        await _service.Http.DeleteAsync(leader.Lease);
        await _service.Http.DeleteAsync((await candidate).Lease);
        (await CampaignAsync(LargeValue)).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Fact]
    public async Task Waiting_candidate_does_not_hold_the_budget_for_request_bodies()
    {
        var leader = await CampaignAsync("");
        var candidate = CampaignAsync(LargeValue);
        await WaitUntilCandidateIsQueuedAsync();

        var memory = _service.Services.GetRequiredService<BodyMemory>();
        using var wholeBudget = await memory.ReserveBodyAsync(new DefaultHttpContext(), BodyBudget).WithTestTimeout();

        candidate.IsCompleted.ShouldBeFalse();
        await _service.Http.DeleteAsync(leader.Lease);
        (await candidate).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Fact]
    public async Task Request_headers_count_toward_the_memory_limit()
    {
        using var otherWaiters = ReserveAllExcept(2 * WaiterLimit.BytesPerRequest);

        var large = await _service.Http.PostAsync("/v1/locks/a", new { wait = "55s" }, ("Cookie", new string('a', 20_000)));
        var small = await _service.Http.PostAsync("/v1/locks/a", new { wait = "55s" });

        large.Status.ShouldBe(HttpStatusCode.TooManyRequests);
        small.Status.ShouldBe(HttpStatusCode.Created);
    }

    [Fact]
    public async Task Rejected_request_writes_no_idempotency_record()
    {
        var records = (InterruptedRecords)_service.Services.GetRequiredService<IIdempotencyRecords>();
        using var otherWaiters = ReserveAllExcept(0);

        var rejected = await _service.Http.PostAsync("/v1/locks/a", new { wait = "55s" }, ("Idempotency-Key", "first"));

        rejected.Status.ShouldBe(HttpStatusCode.TooManyRequests);
        records.BeginCount.ShouldBe(0);
    }

    [Fact]
    public async Task Retry_of_a_successful_request_gets_its_lease_even_at_the_limit()
    {
        var body = new { wait = "55s", ttl = "10m" };
        var first = await _service.Http.PostAsync("/v1/locks/a", body, ("Idempotency-Key", "first"));
        using var otherWaiters = ReserveAllExcept(0);

        var retry = await _service.Http.PostAsync("/v1/locks/a", body, ("Idempotency-Key", "first"));

        retry.Lease.ShouldBe(first.Lease);
        Limit.RejectedCount.ShouldBe(0);
    }

    [Fact]
    public async Task Leader_stream_gets_429_while_other_streams_retain_a_large_value()
    {
        await CampaignAsync(LargeValue);
        await using var admitted = await _service.Http.ObserveAsync("billing");

        var rejected = await _service.Http.GetAsync("/v1/elections/billing", ("Accept", "text/event-stream"));

        rejected.Status.ShouldBe(HttpStatusCode.TooManyRequests);
        (await admitted.NextAsync()).ShouldNotBeNull().Data.GetProperty("value").GetString().ShouldBe(LargeValue);
        (await _service.Http.GetAsync("/v1/elections/billing"))["value"].ShouldBe(LargeValue);
    }

    [Fact]
    public async Task Leader_stream_closes_and_releases_its_memory_when_a_new_value_does_not_fit()
    {
        var leader = await CampaignAsync("small");
        await using var stream = await _service.Http.ObserveAsync("billing");
        (await stream.NextAsync()).ShouldNotBeNull();

        using (ReserveAllExcept(2 * WaiterLimit.BytesPerRequest))
        {
            await _service.Http.PutAsync($"{leader.Lease}/value", new { value = LargeValue });
            (await stream.NextAsync()).ShouldBeNull();
        }

        // This fails if the closed stream still holds memory.
        using var wholeBudget = ReserveAllExcept(0);
    }

    private WaiterLimit.Admission ReserveAllExcept(int bytes) =>
        Limit.TryEnter(new DefaultHttpContext(), WaiterBudget - WaiterLimit.BytesPerRequest - bytes).ShouldNotBeNull();

    private Task<ServiceResponse> CampaignAsync(string value) => _service.Http.PostAsync("/v1/elections/billing", new { value, ttl = "10m", wait = "55s" });

    private Task WaitUntilCandidateIsQueuedAsync() =>
        Eventually.BecomesTrueAsync(async () => (await _service.Http.GetAsync("/v1/locks/billing"))["waiters"] == "1", "the candidate waits");
}
