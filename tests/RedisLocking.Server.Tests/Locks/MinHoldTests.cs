using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Locks;

/// <summary>Tests that a released lock remains unavailable until its minimum hold time has elapsed.</summary>
[Tier.Redis]
public sealed class MinHoldTests(RedisServerFixture redis)
{
    [Theory]
    [InlineData(null, null)]
    [InlineData("write", null)]
    [InlineData(null, 1)]
    public async Task A_release_on_another_replica_ends_the_lease_and_keeps_the_lock(string? mode, int? permits)
    {
        var prefix = $"Redis:KeyPrefix={Guid.NewGuid():N}";
        await using var one = await TestService.StartAsync(redis.Server, prefix);
        await using var other = await TestService.StartAsync(redis.Server, prefix);
        var granted = await one.Http.PostAsync("/v1/locks/a", new { minHold = "1h", mode, permits });

        (await other.Http.DeleteAsync(granted.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);

        (await one.Http.PutAsync(granted.Lease)).Status.ShouldBe(HttpStatusCode.Gone);
        (await one.Http.PostAsync("/v1/locks/a", new { mode, permits })).Status.ShouldBe(HttpStatusCode.Conflict);
        (await one.Http.DeleteAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.OK);
        (await one.Http.PostAsync("/v1/locks/a", new { mode, permits })).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Theory]
    [Tier.System]
    [InlineData("memory")]
    [InlineData("redis")]
    public async Task A_waiter_gets_the_lock_when_the_time_has_passed(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var began = TimeProvider.System.GetTimestamp();
        await service.Http.DeleteAsync((await service.Http.PostAsync("/v1/locks/a", new { ttl = "1h", minHold = "700ms" })).Lease);

        var next = await service.Http.PostAsync("/v1/locks/a", new { wait = "50s" });

        next.Status.ShouldBe(HttpStatusCode.Created);
        TimeProvider.System.GetElapsedTime(began).ShouldBeGreaterThan(TimeSpan.FromMilliseconds(690));
    }

    [Fact]
    public async Task A_repeated_request_needs_the_same_time_and_zero_is_none()
    {
        await using var service = await TestService.StartAsync();
        var granted = await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", "k"));

        (await service.Http.PostAsync("/v1/locks/a", new { minHold = "0s" }, ("Idempotency-Key", "k"))).Lease.ShouldBe(granted.Lease);
        (await service.Http.PostAsync("/v1/locks/a", new { minHold = "1s" }, ("Idempotency-Key", "k"))).Problem.ShouldBe("idempotency-mismatch");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_grant_that_no_client_has_got_frees_the_lock_at_once(bool isRedis)
    {
        string[] settings = isRedis
            ? [$"Redis:ConnectionString={redis.Server.ConnectionString}", $"Redis:KeyPrefix={Guid.NewGuid():N}", .. TestService.LongDeadlines]
            : [];
        await using var service = await TestService.StartAsync(
            "Development", settings, services => services.AddSingleton<IIdempotencyRecords, RecordsWithoutOutcomes>());

        (await service.Http.PostAsync("/v1/locks/a", new { minHold = "1h" }, ("Idempotency-Key", "k"))).Status.ShouldBe(HttpStatusCode.ServiceUnavailable);

        (await service.Http.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.Created);
    }

    private sealed class RecordsWithoutOutcomes : IIdempotencyRecords
    {
        public Task<byte[]?> BeginAsync(RequestNote note, TimeSpan lasts, CancellationToken cancellationToken) => Task.FromResult<byte[]?>(null);

        public Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken) => Task.FromResult<byte[]?>(null);

        public Task FinishAsync(RequestNote note, byte[] outcome, TimeSpan lasts) => Task.FromException(new TimeoutException());

        public Task ForgetAsync(RequestNote note) => Task.CompletedTask;

        public Task CloseAsync(RequestNote note) => Task.CompletedTask;

        public Task ShortenAsync(StoredOutcome outcome, TimeSpan lasts, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task MarkAsync(string key, TimeSpan lasts, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task<bool> IsMarkedAsync(string key, CancellationToken cancellationToken) => Task.FromResult(false);
    }
}
