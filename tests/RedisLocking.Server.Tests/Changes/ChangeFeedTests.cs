using System.Globalization;
using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Changes;

/// <summary>Tests the change feed, both as an event stream and as pages.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class ChangeFeedTests(RedisServerFixture redis)
{
    private static readonly (string, string) IfNoneMatchAny = ("If-None-Match", "*");
    private static readonly (string, string) IfMatchAny = ("If-Match", "*");

    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Reconnecting_client_receives_each_change_once_and_in_order(string store)
    {
        await using var service = await StartAsync(store);
        await service.Http.PutAsync("/v1/kv/order:1", 0, IfNoneMatchAny);
        var received = new List<string>();
        string lastId;
        await using (var firstStream = await service.Http.FollowAsync("?prefix=order:"))
        {
            await service.Http.PutAsync("/v1/kv/other", 0, IfNoneMatchAny);
            await WriteNumbersAsync(service, 1, 3);

            // Disconnect after reading only two of the three changes.
            for (var count = 0; count < 2; count++)
                received.Add(await ReadChangeAsync(firstStream));
            lastId = firstStream.LastId;
        }

        await WriteNumbersAsync(service, 4, 5);
        await service.Http.DeleteAsync("/v1/kv/order:1", IfMatchAny);
        await using var resumedStream = await service.Http.FollowAsync("?prefix=order:", lastId);
        for (var count = 0; count < 4; count++)
            received.Add(await ReadChangeAsync(resumedStream));

        received.ShouldBe(["put 1", "put 2", "put 3", "put 4", "put 5", "delete"]);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Client_that_disconnects_before_the_first_event_misses_no_changes(string store)
    {
        await using var service = await StartAsync(store);
        await service.Http.PutAsync("/v1/kv/order:1", 0, IfNoneMatchAny);
        string lastId;
        await using (var firstStream = await service.Http.FollowAsync())
        {
            // The parser receives the start position only while a read is pending.
            var reading = firstStream.NextAsync();
            await Eventually.BecomesTrueAsync(() => firstStream.LastId.Length > 0, "the stream has sent its start position");
            lastId = firstStream.LastId;

            // Disposing the stream can fail the pending read, so observe its exception.
            _ = reading.ContinueWith(result => result.Exception, TaskScheduler.Default);
        }

        await WriteNumbersAsync(service, 1, 1);
        await using var resumedStream = await service.Http.FollowAsync(lastId: lastId);

        (await ReadChangeAsync(resumedStream)).ShouldBe("put 1");
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Reading_compacted_history_returns_410_with_the_oldest_revision(string store)
    {
        await using var service = await StartAsync(store);
        var startRevision = GetRevision(await service.Http.PutAsync("/v1/kv/order:1", 0, IfNoneMatchAny));
        await WriteNumbersAsync(service, 1, 2);
        await using var streamBeforeCompaction = await service.Http.FollowAsync($"?after={startRevision}");
        (await ReadChangeAsync(streamBeforeCompaction)).ShouldBe("put 1");
        var lastRevision = long.Parse((await service.Http.GetAsync("/v1/kv"))["revision"], CultureInfo.InvariantCulture);

        // Compact the history.
        (await service.Http.DeleteAsync($"/v1/changes?before={lastRevision}")).Status.ShouldBe(HttpStatusCode.NoContent);

        foreach (var response in new[]
                 {
                     await service.Http.GetAsync("/v1/changes", ("Accept", "text/event-stream"), ("Last-Event-ID", $"{startRevision}-1")),
                     await service.Http.GetAsync($"/v1/changes?after={startRevision}"),
                     await service.Http.GetAsync($"/v1/kv/order:1?revision={startRevision}"),
                 })
        {
            response.Status.ShouldBe(HttpStatusCode.Gone);
            response.Problem.ShouldBe("compacted");
            response.Json.GetProperty("oldestRevision").GetInt64().ShouldBeGreaterThan(startRevision);
        }
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Values_can_be_listed_in_pages_and_read_at_a_previous_revision(string store)
    {
        await using var service = await StartAsync(store);
        foreach (var key in new[] { "order:1", "order:2", "order:3", "{order:4}:line" })
            await service.Http.PutAsync($"/v1/kv/{key}", key, IfNoneMatchAny);

        var first = await service.Http.GetAsync("/v1/kv?prefix=order:&size=2");
        var second = await service.Http.GetAsync($"/v1/kv?prefix=order:&size=2&after={first["next"]}");
        first["count"].ShouldBe("3");
        GetKeys(first).ShouldBe("order:1 order:2");
        GetKeys(second).ShouldBe("order:3");
        second["next"].ShouldBe("");
        GetKeys(await service.Http.GetAsync("/v1/kv?group=order:4")).ShouldBe("{order:4}:line");

        await service.Http.PutAsync("/v1/kv/order:1", "new", IfMatchAny);
        (await service.Http.GetAsync($"/v1/kv/order:1?revision={first["revision"]}")).Text.ShouldBe("\"order:1\"");
        var page = await service.Http.GetAsync($"/v1/changes?after={first["revision"]}");
        page.Json.GetProperty("changes").EnumerateArray().Single().GetProperty("entry").GetProperty("value").GetString().ShouldBe("new");
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Change_page_position_advances_past_filtered_changes(string store)
    {
        await using var service = await StartAsync(store);
        var startRevision = GetRevision(await service.Http.PutAsync("/v1/kv/order:1", 0, IfNoneMatchAny));
        await service.Http.PutAsync("/v1/kv/other", 0, IfNoneMatchAny);

        var emptyPage = await service.Http.GetAsync($"/v1/changes?prefix=order:&after={startRevision}");
        emptyPage["changes"].ShouldBe("[]");
        emptyPage["next"].ShouldBe("");

        // After compaction, the start revision is too old, but the position of the empty page is still valid.
        var filteredRevision = GetRevision(await service.Http.GetAsync("/v1/kv/other"));
        await service.Http.DeleteAsync($"/v1/changes?before={filteredRevision}");
        (await service.Http.GetAsync($"/v1/changes?prefix=order:&after={startRevision}")).Problem.ShouldBe("compacted");
        await WriteNumbersAsync(service, 1, 1);

        var page = await service.Http.GetAsync($"/v1/changes?prefix=order:&after={emptyPage["position"]}");
        page.Json.GetProperty("changes").EnumerateArray().Single().GetProperty("id").GetString().ShouldBe(page["position"]);
        (await service.Http.GetAsync($"/v1/changes?after={page["position"]}"))["position"].ShouldBe(page["position"]);
    }

    // RedisCluster starts six nodes, but one is enough for this test.
    [Fact]
    [Tier.System]
    public async Task History_requests_on_a_cluster_without_a_partition_return_400()
    {
        await using var cluster = await RedisServer.StartAsync(
            new RedisServerOptions { ExtraArguments = ["--cluster-enabled", "yes", "--cluster-config-file", "nodes.conf"] });
        var allSlots = Enumerable.Range(0, RedisCluster.Slots).Select(slot => slot.ToString(CultureInfo.InvariantCulture));
        await cluster.CliAsync(["CLUSTER", "ADDSLOTS", .. allSlots]);
        await Eventually.BecomesTrueAsync(
            async () => (await cluster.CliAsync("CLUSTER", "INFO")).Text!.Contains("cluster_state:ok", StringComparison.Ordinal),
            "the Cluster is ready");
        await using var service = await TestService.StartAsync(cluster);

        foreach (var response in new[]
        {
            await service.Http.DeleteAsync("/v1/changes?before=end"),
            await service.Http.DeleteAsync("/v1/changes?before=1"),
            await service.Http.PutAsync("/v1/changes"),
        })
        {
            response.Status.ShouldBe(HttpStatusCode.BadRequest);
            response["detail"].ShouldContain("Partition");
        }
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Value_is_deleted_when_its_TTL_expires_or_its_lease_is_released(string store)
    {
        await using var service = await StartAsync(store);
        var lease = await service.Http.PostAsync("/v1/locks/node", new { ttl = "1min" });
        var startRevision = GetRevision(await service.Http.PutAsync("/v1/kv/node", 1, IfNoneMatchAny, ("RedisLocking-Lease", lease["lease"])));
        (await service.Http.PutAsync("/v1/kv/code?ttl=20ms", 1, IfNoneMatchAny)).Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.PostAsync("/v1/kv", new { then = new[] { new { op = "put", key = "both", value = 1, lease = lease["lease"] } } })).Status
            .ShouldBe(HttpStatusCode.OK);
        await using var events = await service.Http.FollowAsync($"?key=code&after={startRevision}");
        (await ReadChangeAsync(events)).ShouldBe("put 1");
        (await ReadChangeAsync(events)).ShouldBe("delete");

        await service.Http.DeleteAsync(lease.Lease);

        GetKeys(await service.Http.GetAsync("/v1/kv")).ShouldBe("");
        var late = await service.Http.PutAsync("/v1/kv/node", 1, IfNoneMatchAny, ("RedisLocking-Lease", lease["lease"]));
        late.Status.ShouldBe(HttpStatusCode.Gone);
        late.Problem.ShouldBe("lease-gone");
    }

    [Fact]
    public async Task Disabled_history_and_invalid_queries_return_specific_errors()
    {
        await using var service = await TestService.StartAsync();
        var withoutHistory = await service.Http.GetAsync("/v1/changes", ("Accept", "text/event-stream"));
        withoutHistory.Status.ShouldBe(HttpStatusCode.Conflict);
        withoutHistory.Problem.ShouldBe("no-history");

        foreach (var (query, expectedDetail) in new[]
                 {
                     ("/v1/changes", "after is missing"),
                     ("/v1/changes?after=x", "after must be"),
                     ("/v1/changes?after=1-x", "after must be"),
                     ("/v1/changes?after=1&key=a&group=b", "only one of"),
                     ("/v1/kv?size=0", "size must be"),
                     ("/v1/kv?group={a}", "braces"),
                     ("/v1/kv?prefix=a&after=b", "does not belong"),
                     ("/v1/kv/a?revision=-1", "revision must be"),
                 })
        {
            var rejected = await service.Http.GetAsync(query);
            rejected.Status.ShouldBe(HttpStatusCode.BadRequest, query);
            rejected["detail"].ShouldContain(expectedDetail);
        }

        (await service.Http.DeleteAsync("/v1/changes"))["detail"].ShouldContain("before must be");
        (await service.Http.PutAsync("/v1/changes", new { maxAge = "7" }))["detail"].ShouldContain("maxAge must be");
        (await service.Http.PutAsync("/v1/changes", new { maxAgeOfDeleted = "5s" }))["detail"].ShouldContain("maxAgeOfDeleted from 1min");
        (await service.Http.PutAsync("/v1/kv/a?ttl=soon", 1, IfNoneMatchAny))["detail"].ShouldContain("ttl must be");
        (await service.Http.GetAsync("/v1/changes?last=7", ("Accept", "text/event-stream")))["detail"].ShouldContain("last is only for pages");
    }

    [Fact]
    public async Task Invalid_lease_for_a_value_is_rejected_with_its_location_in_the_request()
    {
        await using var service = await TestService.StartAsync();
        var lease = (await service.Http.PostAsync("/v1/locks/node"))["lease"];

        foreach (var (response, expectedDetail) in new[]
                 {
                     (await service.Http.PutAsync("/v1/kv/a", 1, IfNoneMatchAny, ("RedisLocking-Lease", lease), ("RedisLocking-Lease", lease)),
                         "RedisLocking-Lease only once"),
                     (await service.Http.PutAsync("/v1/kv/a", 1, IfNoneMatchAny, ("RedisLocking-Lease", "x")),
                         "The header RedisLocking-Lease must be the handle"),
                     (await service.Http.PostAsync("/v1/kv", new { then = new[] { new { op = "put", key = "a", value = 1, lease = "x" } } }),
                         "then[0]: lease must be the handle"),
                 })
        {
            response.Status.ShouldBe(HttpStatusCode.BadRequest);
            response["detail"].ShouldContain(expectedDetail);
        }

        (await service.Http.GetAsync("/v1/kv/a")).Status.ShouldBe(HttpStatusCode.NotFound);
    }

    private async Task<TestService> StartAsync(string store)
    {
        var service = await TestService.StartAsync(store, redis);

        // Enable the history, which the change feed requires.
        (await service.Http.PutAsync("/v1/changes", new { maxVersions = 100 })).Status.ShouldBe(HttpStatusCode.NoContent);
        return service;
    }

    private static async Task WriteNumbersAsync(TestService service, int first, int last)
    {
        for (var number = first; number <= last; number++)
            (await service.Http.PutAsync("/v1/kv/order:1", number, IfMatchAny)).Status.ShouldBe(HttpStatusCode.NoContent);
    }

    private static async Task<string> ReadChangeAsync(EventStream events)
    {
        var (type, data) = (await events.NextAsync()).ShouldNotBeNull();
        return type == "put" ? $"put {data.GetProperty("entry").GetProperty("value")}" : type;
    }

    private static long GetRevision(ServiceResponse created) => long.Parse(created.Headers["ETag"].Trim('"'), CultureInfo.InvariantCulture);

    private static string GetKeys(ServiceResponse page) =>
        string.Join(' ', page.Json.GetProperty("values").EnumerateArray().Select(value => value.GetProperty("key").GetString()));
}
