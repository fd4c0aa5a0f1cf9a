using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;
using static RedisLocking.Server.Tests.Telemetry.MeteredService;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Tests the lease metrics across two service instances.</summary>
[Tier.System]
public sealed class LeaseMetricsTests(RedisServerFixture redis) : IAsyncLifetime
{
    private const string LostMetric = "redislocking_leases_lost_total";
    private const string HeldMetric = "redislocking_leases_held";

    // This TTL must outlast the acquisition on a busy machine. Otherwise, the service returns 503, and there's no lease to lose.
    private const string ShortTtl = "2s";

    private readonly string _prefix = $"{Guid.NewGuid():N}";
    private MeteredService _first = null!;
    private MeteredService _second = null!;

    public async ValueTask InitializeAsync()
    {
        _first = await StartInstanceAsync();
        _second = await StartInstanceAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await redis.Server.CliAsync("PUBSUB", "NUMSUB", $"{_prefix}:service:events")).Items[1].Number == 2, "both are subscribed");
    }

    public async ValueTask DisposeAsync()
    {
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    [Fact]
    public async Task Each_lost_lease_is_counted_once_by_kind_and_reason()
    {
        // A released lease isn't lost, even if its client continues to use it.
        var released = await _first.Http.PostAsync("/v1/locks/released");
        (await _first.Http.DeleteAsync(released.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);
        await ShouldBeGoneEverywhereAsync(released);

        // This write lock expires, and another caller acquires it.
        (await _first.Http.PostAsync("/v1/locks/abandoned", new { ttl = ShortTtl, mode = "write" })).Status.ShouldBe(HttpStatusCode.Created);
        (await _second.Http.PostAsync("/v1/locks/abandoned", new { ttl = "10m", mode = "write", wait = "50s" })).Status.ShouldBe(HttpStatusCode.Created);

        // This permit is force-released.
        var forced = await _first.Http.PostAsync("/v1/locks/forced", new { ttl = "10m", permits = 2 });
        await _second.Http.DeleteAsync("/v1/locks/forced");
        await ShouldBeGoneEverywhereAsync(forced);

        // This mutex disappears from Redis before its expiry, so its renewal is rejected.
        var deleted = await _first.Http.PostAsync("/v1/locks/deleted", new { ttl = "10m" });
        await redis.Server.CliAsync("DEL", $"{_prefix}:{{deleted}}");
        (await _first.Http.PutAsync(deleted.Lease)).Status.ShouldBe(HttpStatusCode.Gone);

        // This read lock and this leadership expire, in that order.
        var reader = await _first.Http.PostAsync("/v1/locks/expired-reader", new { ttl = ShortTtl, mode = "read" });
        var leader = await _first.Http.PostAsync("/v1/elections/expired", new { value = "a", ttl = ShortTtl });
        await Eventually.BecomesTrueAsync(
            async () => (await _second.Http.PutAsync($"{leader.Lease}/value", new { value = "b" })).Status == HttpStatusCode.Gone,
            "the leadership has expired");
        await ShouldBeGoneEverywhereAsync(reader);

        await ShouldSumToAsync("election expired=1, mutex refused=1, read expired=1, semaphore forced=1, write expired=1", LostMetric, _first, _second);
    }

    [Fact]
    public async Task Every_instance_counts_all_held_leases_even_if_it_started_later()
    {
        const string AllLeases = "election=1, mutex=2, read=2, semaphore=1, write=1";
        var mutexLease = await _first.Http.PostAsync("/v1/locks/a", new { ttl = "10m" });
        await _second.Http.PostAsync("/v1/locks/b", new { ttl = "10m" });
        await _first.Http.PostAsync("/v1/locks/c", new { ttl = "10m", mode = "read" });
        await _second.Http.PostAsync("/v1/locks/c", new { ttl = "10m", mode = "read" });
        await _first.Http.PostAsync("/v1/locks/d", new { ttl = "10m", mode = "write" });
        await _first.Http.PostAsync("/v1/locks/e", new { ttl = "10m", permits = 3 });
        await _first.Http.PostAsync("/v1/elections/f", new { ttl = "10m", value = "a" });
        await using var application = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, KeyPrefix = _prefix, OperationDeadline = TestTimeouts.ServerCall });
        await using var countedByTheApplication = await application.Mutex("g").AcquireAsync(TimeSpan.Zero);
        await using var laterInstance = await StartInstanceAsync();

        foreach (var instance in new[] { _first, _second, laterInstance })
            await ShouldSumToAsync(AllLeases, HeldMetric, instance);
        await _second.Http.DeleteAsync(mutexLease.Lease);
        await _second.Http.DeleteAsync("/v1/locks/c");

        foreach (var instance in new[] { _first, _second, laterInstance })
            await ShouldSumToAsync("election=1, mutex=1, semaphore=1, write=1", HeldMetric, instance);
    }

    [Fact]
    public async Task Hold_duration_is_recorded_once_even_if_the_releasing_instance_stops()
    {
        var reader = await _first.Http.PostAsync("/v1/locks/a", new { mode = "read" });

        // Hold the lease long enough for the check of its duration at the end of the test.
        await Task.Delay(TimeSpan.FromMilliseconds(200));
        (await _second.Http.PutAsync(reader.Lease)).Status.ShouldBe(HttpStatusCode.OK);
        (await SumAsync("redislocking_renewals_total", _second)).ShouldBe("read renewed=1");
        (await SumAsync("redislocking_hold_duration_seconds_count", _first, _second)).ShouldBeEmpty();

        await _second.Http.DeleteAsync(reader.Lease);
        await _second.Service.StopAsync();

        await ShouldSumToAsync("read=1", "redislocking_hold_duration_seconds_count", _first);
        (await _first.ReadAsync("redislocking_hold_duration_seconds_sum"))["read"].ShouldBeGreaterThan(0.19);
    }

    private Task<MeteredService> StartInstanceAsync() =>
        StartAsync(portSetting => TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={_prefix}", portSetting));

    private async Task ShouldBeGoneEverywhereAsync(ServiceResponse acquired)
    {
        foreach (var instance in new[] { _second, _first })
        {
            foreach (var method in new[] { HttpMethod.Get, HttpMethod.Put, HttpMethod.Delete })
                (await instance.Http.SendAsync(method, acquired.Lease)).Status.ShouldBe(HttpStatusCode.Gone);
        }
    }
}
