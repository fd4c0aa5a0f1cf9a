using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;
using static RedisLocking.Server.Tests.Telemetry.MeteredService;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Tests the lease metrics across two service instances.</summary>
[Tier.System]
public sealed class LeaseMetricsTests(RedisServerFixture redis) : IAsyncLifetime
{
    private const string Lost = "redislocking_leases_lost_total";
    private const string Held = "redislocking_leases_held";

    private readonly string _prefix = $"{Guid.NewGuid():N}";
    private MeteredService _one = null!;
    private MeteredService _other = null!;

    public async ValueTask InitializeAsync()
    {
        _one = await StartReplicaAsync();
        _other = await StartReplicaAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await redis.Server.CliAsync("PUBSUB", "NUMSUB", $"{_prefix}:service:events")).Items[1].Number == 2, "both are subscribed");
    }

    public async ValueTask DisposeAsync()
    {
        await _one.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Fact]
    public async Task Each_loss_is_counted_once_with_its_kind_and_reason_and_no_release_is()
    {
        var released = await _one.Http.PostAsync("/v1/locks/released");
        (await _one.Http.DeleteAsync(released.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);
        await ShouldBeGoneEverywhereAsync(released);

        await _one.Http.PostAsync("/v1/locks/abandoned", new { ttl = "100ms", mode = "write" });
        (await _other.Http.PostAsync("/v1/locks/abandoned", new { ttl = "10m", mode = "write", wait = "50s" })).Status.ShouldBe(HttpStatusCode.Created);

        var forced = await _one.Http.PostAsync("/v1/locks/forced", new { ttl = "10m", permits = 2 });
        await _other.Http.DeleteAsync("/v1/locks/forced");
        await ShouldBeGoneEverywhereAsync(forced);

        var deleted = await _one.Http.PostAsync("/v1/locks/deleted", new { ttl = "10m" });
        await redis.Server.CliAsync("DEL", $"{_prefix}:{{deleted}}");
        (await _one.Http.PutAsync(deleted.Lease)).Status.ShouldBe(HttpStatusCode.Gone);

        var leader = await _one.Http.PostAsync("/v1/elections/expired", new { value = "a", ttl = "2s" });
        var reader = await _one.Http.PostAsync("/v1/locks/expired-reader", new { ttl = "100ms", mode = "read" });
        await Eventually.BecomesTrueAsync(
            async () => (await _other.Http.PutAsync($"{leader.Lease}/value", new { value = "b" })).Status == HttpStatusCode.Gone,
            "the leadership has expired");
        await ShouldBeGoneEverywhereAsync(reader);

        await ShouldSumToAsync("election expired=1, mutex refused=1, read expired=1, semaphore forced=1, write expired=1", Lost, _one, _other);
    }

    [Fact]
    public async Task Each_replica_counts_all_held_leases_also_one_that_started_later()
    {
        const string All = "election=1, mutex=2, read=2, semaphore=1, write=1";
        var first = await _one.Http.PostAsync("/v1/locks/a", new { ttl = "10m" });
        await _other.Http.PostAsync("/v1/locks/b", new { ttl = "10m" });
        await _one.Http.PostAsync("/v1/locks/c", new { ttl = "10m", mode = "read" });
        await _other.Http.PostAsync("/v1/locks/c", new { ttl = "10m", mode = "read" });
        await _one.Http.PostAsync("/v1/locks/d", new { ttl = "10m", mode = "write" });
        await _one.Http.PostAsync("/v1/locks/e", new { ttl = "10m", permits = 3 });
        await _one.Http.PostAsync("/v1/elections/f", new { ttl = "10m", value = "a" });
        await using var application = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, KeyPrefix = _prefix });
        await using var countedByTheApplication = await application.Mutex("g").AcquireAsync(TimeSpan.Zero);
        await using var later = await StartReplicaAsync();

        foreach (var replica in new[] { _one, _other, later })
            await ShouldSumToAsync(All, Held, replica);
        await _other.Http.DeleteAsync(first.Lease);
        await _other.Http.DeleteAsync("/v1/locks/c");

        foreach (var replica in new[] { _one, _other, later })
            await ShouldSumToAsync("election=1, mutex=1, semaphore=1, write=1", Held, replica);
    }

    [Fact]
    public async Task A_hold_is_measured_once_from_its_grant_to_its_release_on_a_replica_that_then_stops()
    {
        var reader = await _one.Http.PostAsync("/v1/locks/a", new { mode = "read" });
        await Task.Delay(TimeSpan.FromMilliseconds(200));
        (await _other.Http.PutAsync(reader.Lease)).Status.ShouldBe(HttpStatusCode.OK);
        (await SumAsync("redislocking_renewals_total", _other)).ShouldBe("read renewed=1");
        (await SumAsync("redislocking_hold_duration_seconds_count", _one, _other)).ShouldBeEmpty();

        await _other.Http.DeleteAsync(reader.Lease);
        await _other.Service.StopAsync();

        await ShouldSumToAsync("read=1", "redislocking_hold_duration_seconds_count", _one);
        (await _one.ReadAsync("redislocking_hold_duration_seconds_sum"))["read"].ShouldBeGreaterThan(0.19);
    }

    private Task<MeteredService> StartReplicaAsync() => StartAsync(port => TestService.StartAsync(redis.Server, $"Redis:KeyPrefix={_prefix}", port));

    private async Task ShouldBeGoneEverywhereAsync(Answer granted)
    {
        foreach (var replica in new[] { _other, _one })
        {
            foreach (var method in new[] { HttpMethod.Get, HttpMethod.Put, HttpMethod.Delete })
                (await replica.Http.SendAsync(method, granted.Lease)).Status.ShouldBe(HttpStatusCode.Gone);
        }
    }
}
