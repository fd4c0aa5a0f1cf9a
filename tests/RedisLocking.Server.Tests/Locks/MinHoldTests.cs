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
    public async Task Release_on_another_instance_invalidates_the_lease_but_preserves_the_minimum_hold(string? mode, int? permits)
    {
        var prefix = $"Redis:KeyPrefix={Guid.NewGuid():N}";
        await using var firstInstance = await TestService.StartAsync(redis.Server, prefix);
        await using var secondInstance = await TestService.StartAsync(redis.Server, prefix);
        var acquired = await firstInstance.Http.PostAsync("/v1/locks/a", new { minHold = "1h", mode, permits });

        (await secondInstance.Http.DeleteAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);

        (await firstInstance.Http.PutAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.Gone);
        (await firstInstance.Http.PostAsync("/v1/locks/a", new { mode, permits })).Status.ShouldBe(HttpStatusCode.Conflict);

        // A force-release also removes the minimum hold.
        (await firstInstance.Http.DeleteAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.OK);
        (await firstInstance.Http.PostAsync("/v1/locks/a", new { mode, permits })).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Theory]
    [Tier.System]
    [InlineData("memory")]
    [InlineData("redis")]
    public async Task Waiter_acquires_the_lock_after_the_minimum_hold(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var startedAt = TimeProvider.System.GetTimestamp();
        var acquired = await service.Http.PostAsync("/v1/locks/a", new { ttl = "1h", minHold = "700ms" });
        await service.Http.DeleteAsync(acquired.Lease);

        var next = await service.Http.PostAsync("/v1/locks/a", new { wait = "50s" });

        next.Status.ShouldBe(HttpStatusCode.Created);
        TimeProvider.System.GetElapsedTime(startedAt).ShouldBeGreaterThan(TimeSpan.FromMilliseconds(690));
    }

    [Fact]
    public async Task Retry_must_have_the_same_minHold_and_zero_equals_the_default()
    {
        await using var service = await TestService.StartAsync();
        var acquired = await service.Http.PostAsync("/v1/locks/a", body: null, ("Idempotency-Key", "k"));

        (await service.Http.PostAsync("/v1/locks/a", new { minHold = "0s" }, ("Idempotency-Key", "k"))).Lease.ShouldBe(acquired.Lease);
        (await service.Http.PostAsync("/v1/locks/a", new { minHold = "1s" }, ("Idempotency-Key", "k"))).Problem.ShouldBe("idempotency-mismatch");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Undelivered_acquisition_is_released_without_its_minimum_hold(bool isRedis)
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
        public Task<byte[]?> BeginAsync(RecordEntry entry, TimeSpan ttl, CancellationToken cancellationToken) => Task.FromResult<byte[]?>(null);

        public Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken) => Task.FromResult<byte[]?>(null);

        public Task FinishAsync(RecordEntry entry, byte[] outcome, TimeSpan ttl) => Task.FromException(new TimeoutException());

        public Task RemoveAsync(RecordEntry entry) => Task.CompletedTask;

        public Task RemoveIfUnfinishedAsync(RecordEntry entry) => Task.CompletedTask;

        public Task ShortenAsync(StoredOutcome outcome, TimeSpan ttl, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task MarkAsync(string key, TimeSpan ttl, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task<bool> IsMarkedAsync(string key, CancellationToken cancellationToken) => Task.FromResult(false);
    }
}
