using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Server.Tests.Idempotency;

/// <summary>Tests that small marks replace the idempotency records of a lease that is no longer held, and that retries get the same result.</summary>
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
    [InlineData("locks", "release at another replica")]
    [InlineData("locks", "forced release")]
    [InlineData("locks", "expiry")]
    [InlineData("elections", "release")]
    public async Task After_the_end_of_a_lease_its_records_go_and_a_late_request_takes_nothing(string route, string end)
    {
        await using var other = end == "release at another replica" ? await TestService.StartAsync(Server, Settings) : null;
        object body = route == "elections" ? new { value = "me" } : new { ttl = end == "expiry" ? "100ms" : "24h" };
        var granted = await _service.Http.PostAsync($"/v1/{route}/a", body, Key);
        var isReleased = end.StartsWith("release", StringComparison.Ordinal);
        if (end != "expiry")
        {
            var ended = await (other ?? _service).Http.DeleteAsync(isReleased ? granted.Lease : "/v1/locks/a", Key);
            ended.Status.ShouldBe(isReleased ? HttpStatusCode.NoContent : HttpStatusCode.OK);
        }

        await Eventually.BecomesTrueAsync(async () => await LongestRecordAsync() <= RecordTimes.Overlap, "the records were shortened");
        await _redis.GetDatabase().KeyDeleteAsync(await KeysAsync("idempotency"));

        (await _service.Http.PostAsync($"/v1/{route}/a", body, Key)).Problem.ShouldBe("lease-gone");
        (await _service.Http.GetAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.NotFound);
        (await _service.Http.DeleteAsync(granted.Lease, Key)).Status.ShouldBe(isReleased ? HttpStatusCode.NoContent : HttpStatusCode.Gone);
    }

    [Fact]
    [Tier.System]
    public async Task The_record_of_a_held_lease_stays_while_that_of_a_later_one_goes()
    {
        var held = await _service.Http.PostAsync("/v1/locks/held", new { ttl = "1h" }, Key);
        var record = (await KeysAsync("idempotency")).ShouldHaveSingleItem();
        await _service.Http.PostAsync("/v1/locks/short", new { ttl = "100ms" }, ("Idempotency-Key", "other"));

        await Eventually.BecomesTrueAsync(async () => await LongestRecordAsync(except: record) <= RecordTimes.Overlap, "both leases were checked");

        (await _redis.GetDatabase().KeyTimeToLiveAsync(record))!.Value.ShouldBeGreaterThan(TimeSpan.FromMinutes(50));
        (await _service.Http.PostAsync("/v1/locks/held", new { ttl = "1h" }, Key)).Lease.ShouldBe(held.Lease);
    }

    [Fact]
    [NotOnGarnet]
    public async Task A_release_frees_its_record_in_a_full_Redis_too()
    {
        var granted = await _service.Http.PostAsync("/v1/locks/a", body: null, Key);
        await Server.CliAsync("CONFIG", "SET", "maxmemory", "1");

        (await _service.Http.DeleteAsync(granted.Lease, Key)).Status.ShouldBe(HttpStatusCode.NoContent);

        await Eventually.BecomesTrueAsync(async () => await LongestRecordAsync() <= RecordTimes.Overlap, "the record was shortened");
        (await _service.Http.DeleteAsync(granted.Lease, Key)).Status.ShouldBe(HttpStatusCode.NoContent);
        (await _service.Http.PostAsync("/v1/locks/b"))["detail"].ShouldContain("find out what uses it");
    }

    [Fact]
    public async Task Many_marks_stay_packed_and_each_is_found()
    {
        var keys = Enumerable.Range(0, 5_000).Select(number => $"request {number}").ToList();
        foreach (var chunk in keys.Chunk(100))
            await Task.WhenAll(chunk.Select(key => Records.MarkAsync(key, RecordTimes.Remembered, CancellationToken.None))).WithPatience();

        var sets = await KeysAsync("marks1");
        (await Task.WhenAll(sets.Select(set => _redis.GetDatabase().SortedSetLengthAsync(set)))).Max().ShouldBe(128);
        (await Task.WhenAll(sets.Select(set => _redis.GetDatabase().KeyTimeToLiveAsync(set)))).ShouldAllBe(left => left <= RecordTimes.Remembered);
        sets.Length.ShouldBeLessThanOrEqualTo(16 + 512);
        foreach (var key in keys.Where((_, index) => index % 25 == 0))
        {
            (await Records.IsMarkedAsync(key, CancellationToken.None)).ShouldBeTrue();
            (await Records.IsMarkedAsync($"other {key}", CancellationToken.None)).ShouldBeFalse();
        }
    }

    [Fact]
    public async Task A_mark_ends_after_its_time_and_a_shorter_one_does_not_end_it_sooner()
    {
        await Records.MarkAsync("long", RecordTimes.Remembered, CancellationToken.None);
        await Records.MarkAsync("long", TimeSpan.FromMilliseconds(1), CancellationToken.None);
        await Records.MarkAsync("short", TimeSpan.FromMilliseconds(1), CancellationToken.None);

        await Eventually.BecomesTrueAsync(async () => !await Records.IsMarkedAsync("short", CancellationToken.None), "the mark ended");

        (await Records.IsMarkedAsync("long", CancellationToken.None)).ShouldBeTrue();
    }

    private async Task<RedisKey[]> KeysAsync(string kind) => (RedisKey[])(await _redis.GetDatabase().ExecuteAsync("KEYS", $"locks:service:{kind}:*"))!;

    private async Task<TimeSpan> LongestRecordAsync(RedisKey except = default)
    {
        var left = await Task.WhenAll((await KeysAsync("idempotency")).Where(key => key != except).Select(key => _redis.GetDatabase().KeyTimeToLiveAsync(key)));
        return left.Max() ?? TimeSpan.Zero;
    }
}
