using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Server.Tests.Idempotency;

/// <summary>
/// Tests that the idempotency records of a lease that is no longer held expire early, and that retries still get the same result. Each record
/// is replaced by a mark, which is a small entry that stores only that the key was used.
/// </summary>
[Tier.Redis]
public sealed class RecordMemoryTests : DedicatedRedisTestBase
{
    private static readonly string[] Settings = ["Redis:KeyPrefix=locks"];
    private static readonly (string, string) Key = ("Idempotency-Key", "k");

    private ConnectionMultiplexer _redis = null!;
    private TestService _service = null!;

    private IIdempotencyRecords Records => _service.Services.GetRequiredService<IIdempotencyRecords>();

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _redis = DisposeAfterTest(await ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},allowAdmin=true"));
        _service = DisposeAfterTest(await TestService.StartAsync(Server, Settings));
    }

    [Theory]
    [Tier.System]
    [InlineData("locks", "release")]
    [InlineData("locks", "release on another instance")]
    [InlineData("locks", "forced release")]
    [InlineData("locks", "expiry")]
    [InlineData("elections", "release")]
    public async Task Records_expire_after_their_lease_and_a_late_retry_acquires_nothing(string route, string scenario)
    {
        await using var other = scenario == "release on another instance" ? await TestService.StartAsync(Server, Settings) : null;
        var ttl = scenario == "expiry" ? "100ms" : "24h";
        object body = route == "elections" ? new { value = "me" } : new { ttl };
        var acquired = await _service.Http.PostAsync($"/v1/{route}/a", body, Key);
        var isReleased = scenario.StartsWith("release", StringComparison.Ordinal);
        if (scenario != "expiry")
        {
            var releasingInstance = other ?? _service;
            var releasePath = isReleased ? acquired.Lease : "/v1/locks/a";
            var result = await releasingInstance.Http.DeleteAsync(releasePath, Key);
            result.Status.ShouldBe(isReleased ? HttpStatusCode.NoContent : HttpStatusCode.OK);
        }

        await Eventually.BecomesTrueAsync(async () => await GetMaxRecordTtlAsync() <= RecordTimes.Overlap, "the records were shortened");

        // Delete the records instead of waiting for them to expire.
        await _redis.GetDatabase().KeyDeleteAsync(await GetKeysAsync("idempotency"));

        (await _service.Http.PostAsync($"/v1/{route}/a", body, Key)).Problem.ShouldBe("lease-gone");
        (await _service.Http.GetAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.NotFound);
        (await _service.Http.DeleteAsync(acquired.Lease, Key)).Status.ShouldBe(isReleased ? HttpStatusCode.NoContent : HttpStatusCode.Gone);
    }

    [Fact]
    [Tier.System]
    public async Task Record_is_retained_for_a_held_lease_and_shortened_for_an_expired_lease()
    {
        var held = await _service.Http.PostAsync("/v1/locks/held", new { ttl = "1h" }, Key);
        var record = (await GetKeysAsync("idempotency")).ShouldHaveSingleItem();
        await _service.Http.PostAsync("/v1/locks/short", new { ttl = "100ms" }, ("Idempotency-Key", "other"));

        await Eventually.BecomesTrueAsync(async () => await GetMaxRecordTtlAsync(except: record) <= RecordTimes.Overlap, "both leases were checked");

        (await _redis.GetDatabase().KeyTimeToLiveAsync(record))!.Value.ShouldBeGreaterThan(TimeSpan.FromMinutes(50));
        (await _service.Http.PostAsync("/v1/locks/held", new { ttl = "1h" }, Key)).Lease.ShouldBe(held.Lease);
    }

    [Fact]
    public async Task Release_stores_no_record_and_its_retry_succeeds()
    {
        var acquired = await _service.Http.PostAsync("/v1/locks/a");

        (await _service.Http.DeleteAsync(acquired.Lease, Key)).Status.ShouldBe(HttpStatusCode.NoContent);

        (await GetKeysAsync("idempotency")).ShouldBeEmpty();
        (await _service.Http.DeleteAsync(acquired.Lease, Key)).Status.ShouldBe(HttpStatusCode.NoContent);
    }

    [Fact]
    [NotOnGarnet]
    public async Task Release_shortens_its_record_even_when_Redis_is_full()
    {
        var acquired = await _service.Http.PostAsync("/v1/locks/a", body: null, Key);

        // A maxmemory of one byte makes Redis full.
        await Server.CliAsync("CONFIG", "SET", "maxmemory", "1");

        (await _service.Http.DeleteAsync(acquired.Lease, Key)).Status.ShouldBe(HttpStatusCode.NoContent);

        await Eventually.BecomesTrueAsync(async () => await GetMaxRecordTtlAsync() <= RecordTimes.Overlap, "the record was shortened");

        // A retry of the release still succeeds, although Redis is too full for a new lock.
        (await _service.Http.DeleteAsync(acquired.Lease, Key)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await _service.Http.PostAsync("/v1/locks/b"))["detail"].ShouldContain("find out what uses it");
    }

    [Fact]
    public async Task Marks_are_stored_in_compact_sets_and_can_be_found()
    {
        var keys = Enumerable.Range(0, 5_000).Select(number => $"request {number}").ToList();
        foreach (var chunk in keys.Chunk(100))
            await Task.WhenAll(chunk.Select(key => Records.MarkAsync(key, RecordTimes.Retention, CancellationToken.None))).WithTestTimeout();

        var sets = await GetKeysAsync("marks1");
        var setSizes = await Task.WhenAll(sets.Select(set => _redis.GetDatabase().SortedSetLengthAsync(set)));
        setSizes.Max().ShouldBe(128); // By default, Redis uses its compact encoding for sorted sets up to this size.
        var setTtls = await Task.WhenAll(sets.Select(set => _redis.GetDatabase().KeyTimeToLiveAsync(set)));
        setTtls.ShouldAllBe(remaining => remaining <= RecordTimes.Retention);

        // Each of the 16 hash slots has one set at the first level and 32 at the second, which is enough for these marks.
        sets.Length.ShouldBeLessThanOrEqualTo(16 + 512);

        // Check a sample of the keys.
        foreach (var key in keys.Where((_, index) => index % 25 == 0))
        {
            (await Records.IsMarkedAsync(key, CancellationToken.None)).ShouldBeTrue();
            (await Records.IsMarkedAsync($"other {key}", CancellationToken.None)).ShouldBeFalse();
        }
    }

    [Fact]
    public async Task Mark_expires_after_its_TTL_and_is_not_shortened_by_a_later_write()
    {
        await Records.MarkAsync("long", RecordTimes.Retention, CancellationToken.None);
        await Records.MarkAsync("long", TimeSpan.FromMilliseconds(1), CancellationToken.None);
        await Records.MarkAsync("short", TimeSpan.FromMilliseconds(1), CancellationToken.None);

        await Eventually.BecomesTrueAsync(async () => !await Records.IsMarkedAsync("short", CancellationToken.None), "the mark has expired");

        (await Records.IsMarkedAsync("long", CancellationToken.None)).ShouldBeTrue();
    }

    private async Task<RedisKey[]> GetKeysAsync(string kind) => (RedisKey[])(await _redis.GetDatabase().ExecuteAsync("KEYS", $"locks:service:{kind}:*"))!;

    private async Task<TimeSpan> GetMaxRecordTtlAsync(RedisKey except = default)
    {
        var keys = (await GetKeysAsync("idempotency")).Where(key => key != except);
        var remaining = await Task.WhenAll(keys.Select(key => _redis.GetDatabase().KeyTimeToLiveAsync(key)));
        return remaining.Max() ?? TimeSpan.Zero;
    }
}
