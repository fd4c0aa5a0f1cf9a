using System.Globalization;
using System.Text.RegularExpressions;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Listing;

/// <summary>Tests the index in Redis, including writers that don't maintain it.</summary>
[Tier.Redis]
public sealed class IndexTests(RedisServerFixture fixture) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    private const string Index = "store:revision:index";

    private readonly RedisVersionedStore _store = new(new RedisStoreOptions
    {
        ConnectionString = fixture.Server.ConnectionString,
        OperationDeadline = TimeSpan.FromSeconds(30),
    });
    private RespConnection _redis = null!;

    public async ValueTask InitializeAsync()
    {
        _redis = await fixture.Server.ConnectAsync();
        await _redis.SendAsync("FLUSHALL");
    }

    public async ValueTask DisposeAsync()
    {
        await _redis.DisposeAsync();
        await _store.DisposeAsync();
    }

    [Fact]
    public async Task Store_that_is_never_listed_has_no_index()
    {
        await _store.PutAsync("a", 1);
        await _store.DeleteAsync("a");

        (await _redis.SendAsync("EXISTS", Index)).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Concurrent_first_listings_of_many_groups_share_one_scan()
    {
        await _store.ChangeAllAsync([.. Enumerable.Range(0, 1000).Select(number => EntryChange.Put($"{{{number % 20}}}:{number}", 0))]);
        await _redis.SendAsync("CONFIG", "RESETSTAT");

        var counts = await Task.WhenAll(Enumerable.Range(0, 20).Select(group => _store.CountAsync(KeyRange.Group($"{group}")).AsTask()));

        counts.ShouldAllBe(count => count == 50);
        var statistics = (await _redis.SendAsync("INFO", "commandstats")).ToString();
        var scans = int.Parse(Regex.Match(statistics, "cmdstat_scan:calls=(\\d+)").Groups[1].Value, CultureInfo.InvariantCulture);

        // A separate scan for each of the 20 groups would take multiple SCAN calls per group.
        scans.ShouldBeLessThan(40);
    }

    [Fact]
    public async Task Entries_that_the_first_release_writes_before_and_after_a_listing_are_listed()
    {
        await FirstRelease.PutAsync(_redis, "a", "1");
        (await ListKeysAsync()).ShouldBe(["a"]);

        await _store.PutAsync("b", 2);
        await FirstRelease.PutAsync(_redis, "c", "3");
        await _store.PutAsync("d", 4);
        (await ListKeysAsync()).ShouldBe(["a", "b", "c", "d"]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public async Task Entries_that_the_first_release_writes_during_an_index_build_are_listed(int beforeStep)
    {
        await _store.ChangeAllAsync([.. Enumerable.Range(0, 1000).Select(number => EntryChange.Put("n" + number.ToString(CultureInfo.InvariantCulture), 0))]);
        var steps = 0;
        await using var network = TcpProxy.StartObserved(fixture.Server.Port, async request =>
        {
            if (!request.Contains("store:build:", StringComparison.Ordinal))
                return;

            steps++;
            if (steps != beforeStep)
                return;

            // Write enough keys that some fall in the part that was already scanned.
            for (var number = 0; number < 50; number++)
                await FirstRelease.PutAsync(_redis, $"concurrent{number}", "1");
        });
        await using var buildingStore = new RedisVersionedStore(
            new RedisStoreOptions { ConnectionString = network.Endpoint, OperationDeadline = TestTimeouts.ServerCall });

        (await buildingStore.CountAsync(KeyRange.All)).ShouldBe(1050);
        (await _store.CountAsync(KeyRange.Prefix("concurrent"))).ShouldBe(50);
    }

    [Fact]
    public async Task Partially_built_index_is_completed()
    {
        var entry = await _store.PutAsync("a", 1);

        // Simulate an abandoned build: the prefix "00" marks the index as incomplete, and the index has only the member that identifies the build.
        await _redis.SendAsync("SET", "store:revision", $"00{entry.Version}");
        await _redis.SendAsync("ZADD", Index, "0", $"build{entry.Version}");
        await _store.PutAsync("b", 1);

        (await ListKeysAsync()).ShouldBe(["a", "b"]);
        (await _redis.SendAsync("ZRANGE", Index, "0", "-1")).Texts.ShouldBe(["complete", "ka", "kb"]);
    }

    [Theory]
    [InlineData("DEL", Index)]
    [InlineData("DEL", "store:revision")]
    public async Task Deleted_index_is_rebuilt(params string[] command)
    {
        await _store.PutAsync("a", 1);
        await ListKeysAsync(); // Build the index.
        await _redis.SendAsync(command);
        await _store.PutAsync("b", 1);

        (await ListKeysAsync()).ShouldBe(["a", "b"]);
    }

    [Fact]
    public async Task Entry_deleted_by_another_client_is_neither_listed_nor_counted()
    {
        await _store.PutAsync("a", 1);
        await _store.PutAsync("{g}b", 1);
        await ListKeysAsync(); // Build the index.
        await _redis.SendAsync("DEL", "store:{g}:{g}b");

        var page = await _store.ListAsync<int>(KeyRange.All);

        page.Entries.Single().Key.ShouldBe("a");
        page.Count.ShouldBe(1);
        (await _store.CountAsync(KeyRange.Group("g"))).ShouldBe(0);
    }

    [Fact]
    public async Task Page_of_large_values_contains_fewer_entries()
    {
        // A page is complete when it reaches 1 MB, which takes two of these values.
        foreach (var key in (string[])["a", "b", "c"])
            await _store.PutAsync(key, new string('x', 600_000));

        var page = await _store.ListAsync<string>(KeyRange.All);

        page.Entries.Count.ShouldBe(2);
        page.Count.ShouldBe(3);
        page.Next.ShouldBe("b");
        (await _store.ListAsync<string>(KeyRange.All, page.Next)).Entries.Single().Key.ShouldBe("c");
    }

    private async Task<List<string>> ListKeysAsync()
    {
        var page = await _store.ListAsync<int>(KeyRange.All);
        return [.. page.Entries.Select(entry => entry.Key)];
    }
}
