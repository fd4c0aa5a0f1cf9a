using RedisLocking.Optimistic.Tests.Values;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Calls;

/// <summary>Tests the data layout in Redis, and verifies that unrelated keys aren't modified.</summary>
[Tier.Redis]
public sealed class LayoutTests(RedisServerFixture fixture) : IClassFixture<RedisServerFixture>, IAsyncLifetime
{
    private readonly RedisServer _server = fixture.Server;
    private readonly RedisVersionedStore _store = new(CreateOptions(fixture.Server));

    public async ValueTask InitializeAsync() => await _server.CliAsync("FLUSHALL");

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Entry_is_stored_as_a_readable_hash()
    {
        var plain = await _store.PutAsync("settings", 5);
        await _store.PutAsync("{order:42}:line:1", 6);

        (await _server.CliAsync("HGET", "store:{settings}", "v1")).Text.ShouldBe($"{plain.Version} {plain.CreateRevision} {plain.ModifyRevision}");
        (await _server.CliAsync("HGET", "store:{settings}", "value")).Text.ShouldBe("5");
        (await _server.CliAsync("HGET", "store:{order:42}:{order:42}:line:1", "value")).Text.ShouldBe("6");

        // The field of a group ends with the number of its members.
        (await _server.CliAsync("HGET", "store:group:{order:42}", "v1")).Text!.ShouldEndWith(" 1");
    }

    // The first release of this library writes only the v1 field of a group, so the field that identifies the changed member is then stale.
    [Fact]
    public async Task Change_by_the_first_release_is_not_attributed_to_the_previously_changed_member()
    {
        var order = _store.Group("order:42");
        await order.ChangeAsync(0, [EntryChange.Put(order.Key("head"), 1)]);
        var version = await order.GetVersionAsync();
        await _server.CliAsync("HSET", "store:group:{order:42}", "v1", $"{version + 1} 1");

        var conflict = await Should.ThrowAsync<VersionConflictException>(
            async () => await order.ChangeAsync(version, [EntryChange.Put(order.Key("head"), 2)]));

        conflict.Conflicts[0].ChangedMember.ShouldBeNull();
    }

    [Fact]
    public async Task Sequence_from_the_first_release_continues_and_accepts_a_range()
    {
        // The first release stores only the next number, without a range.
        await _server.CliAsync("SET", "store:sequence:{slot}", "7");
        (await _store.Sequence("slot").NextAsync()).First.ShouldBe(7);

        await _store.Sequence("slot").SetRangeAsync(SequenceOptions.Range(1, 8));

        (await _server.CliAsync("GET", "store:sequence:{slot}")).Text.ShouldBe("8");
        (await _server.CliAsync("GET", "store:sequence:{slot}:range")).Text.ShouldBe("1 8 0");
    }

    [Fact]
    public async Task Delete_leaves_only_the_revision_and_expiring_call_records()
    {
        await _store.PutAsync("{order:42}:head", 5);
        await _store.DeleteAsync("{order:42}:head");
        var keys = (await _server.CliAsync("KEYS", "*")).Texts.ToList();

        keys.ShouldContain("store:revision");
        foreach (var record in keys.Where(key => key != "store:revision"))
        {
            record!.ShouldStartWith("store:call:");
            (await _server.CliAsync("PTTL", record)).Number.ShouldBePositive();
        }
    }

    [Fact]
    public async Task Sequential_calls_leave_one_call_record()
    {
        for (var round = 0; round < 50; round++)
            await _store.PutAsync("a", round);

        (await _server.CliAsync("KEYS", "store:call:*")).Items.Count.ShouldBe(1);
    }

    [Theory]
    [InlineData("SET", "store:{a}", "x")]
    [InlineData("HSET", "store:{a}", "field", "x")]
    [InlineData("HSET", "store:{a}", "v1", "x")]
    [InlineData("LPUSH", "store:{a}", "x")]
    [InlineData("SET", "store:revision", "x")]
    public async Task Key_with_unrelated_data_is_reported_and_left_unchanged(params string[] command)
    {
        await _server.CliAsync(command);
        var before = (await _server.CliAsync("DUMP", command[1])).Text;

        Func<Task>[] calls =
        [
            () => _store.PutAsync("a", 1).AsTask(),
            () => _store.GetAsync<int>("a").AsTask(),
            () => _store.DeleteAsync("a").AsTask(),
        ];
        foreach (var call in calls)
        {
            var exception = await Should.ThrowAsync<StoreUnavailableException>(call);
            exception.Message.ShouldContain(command[1]);
            exception.MayHaveHappened.ShouldBeFalse();
        }

        (await _server.CliAsync("DUMP", command[1])).Text.ShouldBe(before);
    }

    [Fact]
    public async Task Transaction_that_fails_partway_changes_nothing()
    {
        // The put of "b" fails because its key contains unrelated data.
        await _server.CliAsync("SET", "store:{b}", "x");

        await Should.ThrowAsync<StoreUnavailableException>(async () => await _store.ChangeAllAsync([EntryChange.Put("a", 1), EntryChange.Put("b", 1)]));
        (await _store.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Sequence_throws_if_its_key_contains_unrelated_data()
    {
        await _server.CliAsync("SET", "store:sequence:{invoice}", "x");
        (await Should.ThrowAsync<StoreUnavailableException>(async () => await _store.Sequence("invoice").NextAsync()))
            .Message.ShouldContain("store:sequence:{invoice} is not a sequence");
    }

    [Fact]
    public async Task Version_from_before_a_flush_does_not_match_afterward()
    {
        var before = await _store.PutAsync("a", 1);
        await _server.CliAsync("FLUSHALL");
        var after = await _store.PutAsync("a", 1);

        after.Version.ShouldBeGreaterThan(before.Version);
        after.CreateRevision.ShouldBeGreaterThan(before.ModifyRevision);
        await Should.ThrowAsync<VersionConflictException>(async () => await _store.PutAsync("a", 2, before.Version));
    }

    [Theory]
    [InlineData(31)]
    [InlineData(32)]
    [InlineData(255)]
    [InlineData(256)]
    [InlineData(65_535)]
    [InlineData(65_536)]
    public async Task Value_of_any_length_is_stored_unchanged(int bytes)
    {
        // The JSON of a string includes two quotation marks.
        var text = new string('a', bytes - 2);
        await _store.PutAsync("a", text);

        (await _server.CliAsync("HSTRLEN", "store:{a}", "value")).Number.ShouldBe(bytes);
        (await _store.Txn().If(Compare.Value("a").Equal(text)).Then(Op.Delete("a")).CommitAsync()).Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task Scripts_are_resent_after_the_script_cache_is_flushed()
    {
        await _store.PutAsync("a", 1);
        await _server.CliAsync("SCRIPT", "FLUSH");
        (await _store.PutAsync("a", 2)).Value.ShouldBe(2);
    }

    [Fact]
    public async Task Store_works_with_only_a_source_generated_serializer_context()
    {
        var options = CreateOptions(_server);
        options.SerializerOptions.TypeInfoResolverChain.Clear();
        options.SerializerOptions.TypeInfoResolverChain.Add(GeneratedContext.Default);
        await using var store = new RedisVersionedStore(options);

        var account = new Account { Balance = 5 };
        await store.PutAsync("account", account);
        account.Version.ShouldBePositive();
        (await store.PutAsync("page", new Page("one", 0))).Value.Version.ShouldBePositive();
        (await store.GetAsync<Account>("account"))!.Value.Version.ShouldBe(account.Version);
        await Should.ThrowAsync<NotSupportedException>(async () => await store.PutAsync("other", DateTime.UnixEpoch));
    }

    private static RedisStoreOptions CreateOptions(RedisServer server) =>
        new() { ConnectionString = server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) };
}
