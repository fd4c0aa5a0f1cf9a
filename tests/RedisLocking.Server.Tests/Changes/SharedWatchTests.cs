using System.Globalization;
using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Changes;

/// <summary>Tests that event streams share one store reader and behave like individual watches.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class SharedWatchTests
{
    private static readonly (string, string) IfMatchAny = ("If-Match", "*");

    [Fact]
    public async Task Many_streams_read_each_change_from_Redis_once()
    {
        const int streams = 20;
        const int changes = 10;
        await using var redis = await RedisServer.StartAsync();
        await using var service = await StartAsync(redis);
        var listeners = new List<EventStream>();
        for (var number = 0; number < streams; number++)
            listeners.Add(await service.Http.FollowAsync("?key=a"));

        // Wait until every stream is receiving changes before counting the calls.
        await WriteAsync(service, 0);
        foreach (var events in listeners)
            (await ReadValueAsync(events)).ShouldBe("0");
        await redis.CliAsync("CONFIG", "RESETSTAT");

        for (var change = 1; change <= changes; change++)
        {
            await WriteAsync(service, change);
            foreach (var events in listeners)
                (await ReadValueAsync(events)).ShouldBe($"{change}");
        }

        // Each read of changes calls XRANGE. Without sharing, there would be more than 200.
        var calls = (await redis.CliAsync("INFO", "commandstats")).Text!.Split("cmdstat_xrange:calls=")[1].Split(',')[0];
        int.Parse(calls, CultureInfo.InvariantCulture).ShouldBeLessThan(streams * changes / 2);
        foreach (var events in listeners)
            await events.DisposeAsync();
    }

    [Theory]
    [InlineData("memory")]
    [InlineData("redis")]
    public async Task Slow_stream_receives_each_change_once_and_in_order(string store)
    {
        const int changes = 20;
        await using var redis = await RedisServer.StartAsync();
        await using var service = store == "redis" ? await StartAsync(redis) : await SeedAsync(await TestService.StartAsync());
        await using var slowStream = await service.Http.FollowAsync("?key=a");
        await using var fastStream = await service.Http.FollowAsync("?key=a");

        // The changes exceed both the shared buffer and the connection's buffers.
        var value = new string('a', 800_000);
        for (var change = 0; change < changes; change++)
        {
            await WriteAsync(service, $"{change} {value}");
            (await ReadValueAsync(fastStream))!.Split(' ')[0].ShouldBe($"{change}");
        }

        for (var change = 0; change < changes; change++)
            (await ReadValueAsync(slowStream))!.Split(' ')[0].ShouldBe($"{change}");
        await WriteAsync(service, "end");
        (await ReadValueAsync(slowStream)).ShouldBe("end");
    }

    // Simulates a failover that loses the second change and promotes a server whose clock is behind.
    [Fact]
    public async Task Stream_sends_compacted_and_closes_after_a_delivered_change_is_lost()
    {
        const string forEachKey =
            "for _, key in ipairs({ 'store:{a}', 'store:revision', 'store:revision:history', 'store:revision:changes', 'store:revision:of:a' }) do ";
        await using var redis = await RedisServer.StartAsync();
        await using var service = await SeedAsync(await TestService.StartAsync(redis, "Store:KeyPrefix=store", "Store:OperationDeadline=00:00:30"));
        await using var events = await service.Http.FollowAsync("?key=a");
        await WriteAsync(service, 1);
        (await ReadValueAsync(events)).ShouldBe("1");

        // Back up the store's keys, as a replica that stops replicating here would retain them.
        await redis.CliAsync("EVAL", forEachKey + "redis.call('SET', 'backup:' .. key, redis.call('DUMP', key)) end", "0");
        await AdvanceRevisionAsync(redis);
        await WriteAsync(service, 2);
        (await ReadValueAsync(events)).ShouldBe("2");

        // Restore the backup, which removes the second change.
        await redis.CliAsync("EVAL", forEachKey + "redis.call('RESTORE', key, 0, redis.call('GET', 'backup:' .. key), 'REPLACE') end", "0");
        await WriteAsync(service, 3);

        (await events.NextAsync()).ShouldNotBeNull().Type.ShouldBe("compacted");
        (await events.NextAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Stream_neither_reads_nor_is_compacted_by_changes_to_another_key()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var network = TcpProxy.Start(redis.Port);
        await using var service = await SeedAsync(
            await TestService.StartAsync(
                "Development", [$"Redis:ConnectionString={network.Endpoint}", "Store:KeyPrefix=store", "Store:OperationDeadline=00:00:30"]));

        // Retain only one version of each key, so that the large changes to "a" are trimmed from its history.
        await service.Http.PutAsync("/v1/changes", new { maxVersions = 1 });
        var startRevision = (await service.Http.GetAsync("/v1/kv"))["revision"];
        var value = new string('a', 100_000);
        for (var change = 0; change < 5; change++)
            await WriteAsync(service, value);
        await AdvanceRevisionAsync(redis);
        await WriteAsync(service, value);
        await service.Http.PutAsync("/v1/kv/quiet", "changed", ("If-None-Match", "*"));
        var bytesBefore = network.BytesToClient;

        await using var events = await service.Http.FollowAsync("?key=quiet", startRevision);

        (await ReadValueAsync(events)).ShouldBe("changed");
        (network.BytesToClient - bytesBefore).ShouldBeLessThan(value.Length);
        (await service.Http.GetAsync($"/v1/changes?key=a&after={startRevision}")).Problem.ShouldBe("compacted");
    }

    private static async Task<TestService> StartAsync(RedisServer redis) =>
        await SeedAsync(await TestService.StartAsync(redis, "Store:OperationDeadline=00:00:30"));

    private static async Task<TestService> SeedAsync(TestService service)
    {
        // Enable the history, which the change feed requires.
        await service.Http.PutAsync("/v1/changes");
        await service.Http.PutAsync("/v1/kv/a", "first", ("If-None-Match", "*"));
        return service;
    }

    /// <summary>Moves the store's revision far ahead, as if its clock had jumped forward.</summary>
    private static async Task AdvanceRevisionAsync(RedisServer redis) => await redis.CliAsync("SET", "store:revision", "h9000000000000000");

    private static async Task WriteAsync(TestService service, object value) =>
        (await service.Http.PutAsync("/v1/kv/a", value, IfMatchAny)).Status.ShouldBe(HttpStatusCode.NoContent);

    private static async Task<string?> ReadValueAsync(EventStream events) =>
        (await events.NextAsync()).ShouldNotBeNull().Data.GetProperty("entry").GetProperty("value").ToString();
}
