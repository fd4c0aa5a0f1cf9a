using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Jobs;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Locks;

/// <summary>Tests force-release requests, including duplicates that a proxy can send.</summary>
[Tier.Redis]
public sealed class ForcedReleaseTests(RedisServerFixture redis)
{
    public static TheoryData<string, bool> Requests => new() { { "memory", true }, { "memory", false }, { "redis", true }, { "redis", false } };

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task Duplicate_force_release_does_not_affect_the_next_holder(string store, bool specifiesLease)
    {
        await using var service = await TestService.StartAsync(store, redis);
        await service.Http.PostAsync("/v1/locks/a", new { ttl = "10m" });
        var waiting = service.Http.PostAsync("/v1/locks/a", new { ttl = "10m", wait = "50s" });
        await Eventually.BecomesTrueAsync(async () => (await service.Http.GetAsync("/v1/locks/a"))["waiters"] == "1", "the request waits");
        var status = await service.Http.GetAsync("/v1/locks/a");
        var holderLeaseId = status.Json.GetProperty("holders")[0].GetProperty("leaseId").GetString()!;
        var path = specifiesLease ? $"/v1/locks/a?lease={Uri.EscapeDataString(holderLeaseId)}" : "/v1/locks/a";

        var forced = await service.Http.DeleteAsync(path);
        var next = await waiting;
        var duplicate = await service.Http.DeleteAsync(path);

        forced.Status.ShouldBe(HttpStatusCode.OK);
        duplicate.Status.ShouldBe(HttpStatusCode.OK);
        duplicate.Token.ShouldBe(forced.Token);
        forced.Json.TryGetProperty("repeated", out _).ShouldBeFalse();
        duplicate.Json.GetProperty("repeated").GetBoolean().ShouldBeTrue();
        (await service.Http.PutAsync(next.Lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    [Theory]
    [InlineData("/v1/locks/a", HttpStatusCode.Conflict, 1)]
    [InlineData("/v1/locks/a?lease=first", HttpStatusCode.ServiceUnavailable, 2)]
    public async Task Retry_after_a_lost_reply_reaches_the_store_only_if_it_specifies_a_lease(string path, HttpStatusCode retryStatus, int storeCalls)
    {
        var time = new FakeTimeProvider();
        var administration = new AdministrationThatLosesReplies(time);
        await using var service = await TestService.StartAsync(
            "Development", [], services => services.AddSingleton<ILockAdministration>(administration).AddSingleton<TimeProvider>(time));

        var first = await service.Http.DeleteAsync(path);
        time.Advance(TimeSpan.FromSeconds(9));
        var retry = await service.Http.DeleteAsync(path);

        first.Status.ShouldBe(HttpStatusCode.ServiceUnavailable);
        retry.Status.ShouldBe(retryStatus);
        administration.ForceReleaseCalls.ShouldBe(storeCalls);
    }

    [Fact]
    public async Task Force_release_of_a_lease_that_does_not_hold_the_lock_returns_410()
    {
        await using var service = await TestService.StartAsync();
        var acquired = await service.Http.PostAsync("/v1/locks/a");

        var rejected = await service.Http.DeleteAsync("/v1/locks/a?lease=another");

        rejected.Status.ShouldBe(HttpStatusCode.Gone);
        rejected.Problem.ShouldBe("lease-gone");
        (await service.Http.PutAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.OK);
    }

    private sealed class AdministrationThatLosesReplies(FakeTimeProvider time) : ILockAdministration
    {
        public int ForceReleaseCalls { get; private set; }

        public ValueTask<ForcedRelease?> ForceReleaseAsync(LockName name, CancellationToken cancellationToken = default)
        {
            ForceReleaseCalls++;
            time.Advance(new RedisLockOptions().OperationDeadline);
            throw new LockUnavailableException(name, "The reply was lost.", new TimeoutException());
        }

        public ValueTask<IReadOnlyList<LockWait>> ListWaitsAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask<JobPage> ListJobsAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<JobRetryOutcome> RetryJobAsync(
            LockName name, DateTimeOffset occurrence, int attempts, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask<ForcedRelease?> ForceReleaseFromAsync(LockName name, string leaseId, CancellationToken cancellationToken = default) =>
            ForceReleaseAsync(name, cancellationToken);

        public ValueTask<LockInfo?> FindAsync(LockName name, CancellationToken cancellationToken = default) => ValueTask.FromResult<LockInfo?>(null);

        public ValueTask<LockPage> ListAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default) =>
            ValueTask.FromResult(new LockPage([], null));
    }
}
