using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Listing;

/// <summary>Verifies that the index is complete on servers that restrict scripts, and is never silently incomplete.</summary>
[Tier.Redis]
public sealed class IndexBuildTests
{
    [Fact]
    public async Task User_without_the_INFO_permission_can_list_entries()
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await redis.AllowOnlyAsync(["~*", "&*", "+@all", "-info"]);
        await using var store = CreateStore(redis.Server.ConnectionString);
        await store.PutAsync("order:1", 1);

        (await store.CountAsync(KeyRange.All)).ShouldBe(1);

        // The completed build leaves no progress key behind.
        (await redis.Administrator.SendAsync("KEYS", "store:build:*")).Items.ShouldBeEmpty();
    }

    [Theory]
    [Tier.System]
    [InlineData("redis-cloud-sharded")]
    [InlineData("elasticache-serverless")]
    public async Task Index_of_a_slot_contains_exactly_the_entries_of_that_slot(string profile)
    {
        await using var redis = await VendorRedis.StartAsync(VendorProfile.All.Single(candidate => candidate.Name == profile));
        await using var store = CreateStore(redis.ConnectionString);
        await FillAsync(store, "a", 300);
        await FillAsync(store, "b", 20);

        (await store.CountAsync(KeyRange.Group("a"))).ShouldBe(300);
        (await store.ListAsync<int>(KeyRange.Prefix("{b}"))).Entries.Count.ShouldBe(20);
    }

    [Theory]
    [InlineData("-scan")]
    [InlineData("-hget")]
    public async Task Denied_command_fails_the_listing_without_leaving_an_incomplete_index(string rule)
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await using var store = CreateStore(redis.Server.ConnectionString);
        await store.PutAsync("order:1", 1);
        await redis.AllowOnlyAsync(["~*", "&*", "+@all", rule]);

        var exception = await Should.ThrowAsync<StoreUnavailableException>(async () => await store.CountAsync(KeyRange.All));

        exception.Message.ShouldContain("lacks a permission");
        await redis.AllowOnlyAsync(["~*", "&*", "+@all"]);
        (await store.CountAsync(KeyRange.All)).ShouldBe(1);
    }

    [Fact]
    public async Task Index_build_restarts_on_a_server_that_is_missing_one_of_its_steps()
    {
        // The proxy inserts code into the build script. Before the third step, that code simulates the promotion of a replica that has only the
        // first step.
        const string InsertionPoint = "local found, steps_done";
        const string Promotion =
            "if step == 3 and redis.call('SETNX', 'promoted', 1) == 1 then redis.call('ZREMRANGEBYLEX', index, '[g', '+') redis.call('SET', progress, 1) end ";
        await using var server = await RedisServer.StartAsync();
        await using var proxy = TcpProxy.Start(server.Port, new RequestRewriter(InsertionPoint, Promotion + InsertionPoint));
        await using var store = CreateStore(proxy.Endpoint);
        await FillAsync(store, "a", 600);

        (await store.CountAsync(KeyRange.All)).ShouldBe(600);

        (await server.CliAsync("EXISTS", "promoted")).Number.ShouldBe(1);
    }

    private static RedisVersionedStore CreateStore(string connectionString) =>
        new(new RedisStoreOptions { ConnectionString = connectionString, OperationDeadline = TimeSpan.FromSeconds(60) });

    private static async Task FillAsync(RedisVersionedStore store, string group, int count) =>
        await store.ChangeAllAsync([.. Enumerable.Range(0, count).Select(number => EntryChange.Put($"{{{group}}}:{number}", number))]);
}
