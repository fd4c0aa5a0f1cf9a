using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json.Serialization;
using static RedisLocking.Optimistic.Tests.Values.VersionedEntities;

namespace RedisLocking.Optimistic.Tests.Values;

/// <summary>Verifies that each way to declare a <see cref="VersionAttribute"/> property is either checked or rejected.</summary>
[Tier.Unit]
public sealed partial class VersionAttributeTests
{
    private const string Key = "entity";

    private readonly InMemoryVersionedStore _store = new();

    public enum PutMethod
    {
        PutAsync,
        PutAsyncWithLifetime,
        ChangeAllAsync,
        Txn,
        RunAsync,
    }

    public static TheoryData<PutMethod> PutMethods => [.. Enum.GetValues<PutMethod>()];

    [Theory]
    [MemberData(nameof(PutMethods))]
    public async Task Stale_put_is_rejected_for_every_property_declaration(PutMethod method)
    {
        await AssertStalePutFailsAsAnyTypeAsync<PublicVersion>(method);
        await AssertStalePutFailsAsAnyTypeAsync<InternalVersion>(method);
        await AssertStalePutFailsAsAnyTypeAsync<PrivateVersion>(method);
        await AssertStalePutFailsAsAnyTypeAsync<InheritedPrivateVersion>(method);
        await AssertStalePutFailsAsAnyTypeAsync<PrivateSetter>(method);
        await AssertStalePutFailsAsAnyTypeAsync<IgnoredVersion>(method);
        await AssertStalePutFailsAsAnyTypeAsync<InitOnlyVersion>(method);
        await AssertStalePutFailsAsAnyTypeAsync<OverriddenVersion>(method);
        await AssertStalePutFailsAsAnyTypeAsync<InterfaceVersion>(method);
        await AssertStalePutFailsAsAnyTypeAsync<StructVersion>(method);
        await AssertStalePutFailsAsync<Shape, Shape>(_store, new Circle { Version = 0 }, method);
    }

    [Theory]
    [MemberData(nameof(PutMethods))]
    public async Task Stale_put_is_rejected_with_a_source_generated_contract(PutMethod method)
    {
        var options = new InMemoryStoreOptions();
        options.SerializerOptions.TypeInfoResolver = EntityContext.Default;
        var store = new InMemoryVersionedStore(options);

        await AssertStalePutFailsAsync<PublicVersion, object>(store, new(), method);
        await AssertStalePutFailsAsync<InternalVersion, InternalVersion>(store, new(), method);
        await AssertStalePutFailsAsync<PrivateSetter, PrivateSetter>(store, new(), method);
        await AssertStalePutFailsAsync<IgnoredVersion, IgnoredVersion>(store, new(), method);
        await AssertStalePutFailsAsync<InitOnlyVersion, InitOnlyVersion>(store, new(), method);
        await AssertStalePutFailsAsync<Shape, Shape>(store, new Circle { Version = 0 }, method);
    }

    [Fact]
    public async Task Put_returns_the_new_version_for_immutable_values_and_structs()
    {
        var original = new InitOnlyVersion { Salary = 5 };

        var copy = await _store.PutAsync<IEntity>("immutable", original);
        var boxed = await _store.PutAsync("struct", new StructVersion());
        var constructed = await _store.PutAsync("constructor", new ConstructorVersion(0));

        copy.Value.GetVersion().ShouldBe(copy.Version);
        copy.Value.Salary.ShouldBe(5);
        original.Version.ShouldBe(0);
        boxed.Value.Version.ShouldBe(boxed.Version);
        constructed.Value.Version.ShouldBe(constructed.Version);
    }

    [Fact]
    public async Task Put_updates_a_private_setter_on_the_same_object()
    {
        var entity = new PrivateSetter();

        // The second put succeeds only if the first one has updated the version property.
        await _store.PutAsync<object>(Key, entity);
        var entry = await _store.PutAsync(Key, entity);

        entity.Version.ShouldBe(entry.Version);
    }

    [Fact]
    public async Task Unusable_property_is_rejected_with_a_remedy_before_anything_is_written()
    {
        await AssertTypeIsRejectedAsync(new GetterOnlyVersion(), "GetterOnlyVersion.Version cannot be set", "Add a set or init accessor");
        await AssertTypeIsRejectedAsync<object>(new ConstructorVersion(0), "ConstructorVersion.Version cannot be set", "Add a set or init accessor");
        await AssertTypeIsRejectedAsync(new StaticVersion(), "StaticVersion.Version cannot be read", "Use an instance property");
        await AssertTypeIsRejectedAsync(new InternalInt32Version(), "InternalInt32Version.Version is of type Int32", "Change its type to long");
        await AssertTypeIsRejectedAsync<object>(new TwoVersions(), "TwoVersions has 2 properties", "only one property");
    }

    [Fact]
    public async Task Version_in_stored_JSON_is_replaced_by_the_version_of_the_entry()
    {
        var stored = """{"$type":"circle","version":7,"salary":1}"""u8.ToArray();
        await _store.ExecuteAsync(new TransactionRequest([], [Operation.Put(Key, stored)], []));

        var entry = (await _store.GetAsync<Shape>(Key))!;

        entry.Value.GetVersion().ShouldBe(entry.Version);
    }

    [Fact]
    public async Task Derived_value_equals_its_stored_content_after_a_read()
    {
        await _store.PutAsync<Shape>(Key, new Circle { Version = 0 });
        var shape = await _store.GetValueAsync<Shape>(Key);

        var result = await _store.Txn().If(Compare.Value(Key).Equal(shape)).CommitAsync();

        result.Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task Versioned_value_is_written_with_the_configured_encoder()
    {
        var options = new InMemoryStoreOptions();
        options.SerializerOptions.Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping;
        var store = new InMemoryVersionedStore(options);

        await store.PutAsync(Key, new Page("日本", 0));

        var reply = await store.ExecuteAsync(new TransactionRequest([], [Operation.Get(Key)], []));
        Encoding.UTF8.GetString(reply.Replies[0].Entry!.Value.Span).ShouldBe("""{"text":"日本"}""");
    }

    [Fact]
    public async Task An_explicit_expectation_replaces_the_version_in_the_value()
    {
        var created = await _store.PutAsync(Key, new Page("a", 7), Expected.Absent);
        await _store.PutAsync(Key, new Page("b", 7), created.Version);
        await _store.PutAsync(Key, new Page("b", 7), Expected.Present);
        await _store.PutAsync(Key, new Page("c", 7), Expected.Any);

        (await _store.GetValueAsync<Page>(Key))!.Text.ShouldBe("c");
    }

    private async Task AssertStalePutFailsAsAnyTypeAsync<TEntity>(PutMethod method)
        where TEntity : IEntity, new()
    {
        await AssertStalePutFailsAsync<TEntity, TEntity>(_store, new(), method);
        await AssertStalePutFailsAsync<TEntity, IEntity>(_store, new(), method);
        await AssertStalePutFailsAsync<TEntity, object>(_store, new(), method);
    }

    // Two clients read the entity as TEntity and save it as TDeclared. The second save must not overwrite the first.
    private static async Task AssertStalePutFailsAsync<TEntity, TDeclared>(IVersionedStore store, TEntity initial, PutMethod method)
        where TEntity : IEntity
    {
        var key = $"{typeof(TEntity).Name} as {typeof(TDeclared).Name}";
        await PutAsync(store, key, (TDeclared)(object)initial, method);
        var entry = (await store.GetAsync<TEntity>(key))!;
        var current = entry.Value;
        var stale = (await store.GetValueAsync<TEntity>(key))!;
        current.GetVersion().ShouldBe(entry.Version, key);

        current.Salary = 200;
        await PutAsync(store, key, (TDeclared)(object)current, method);

        await Should.ThrowAsync<VersionConflictException>(() => PutAsync(store, key, (TDeclared)(object)stale, method), key);
        (await store.GetValueAsync<TEntity>(key))!.Salary.ShouldBe(200, key);
    }

    private async Task AssertTypeIsRejectedAsync<T>(T value, string reason, string remedy)
    {
        var exception = await Should.ThrowAsync<InvalidOperationException>(async () => await _store.PutAsync(Key, value, Expected.Any));

        exception.Message.ShouldContain("[Version]");
        exception.Message.ShouldContain(reason);
        exception.Message.ShouldContain(remedy);
        (await _store.CountAsync(KeyRange.All)).ShouldBe(0);
    }

    private static Task PutAsync<T>(IVersionedStore store, string key, T value, PutMethod method) => method switch
    {
        PutMethod.PutAsync => store.PutAsync(key, value).AsTask(),
        PutMethod.PutAsyncWithLifetime => store.PutAsync(key, value, Lifetime.Of(TimeSpan.FromDays(1))).AsTask(),
        PutMethod.ChangeAllAsync => store.ChangeAllAsync([EntryChange.Put(key, value)]).AsTask(),
        PutMethod.Txn => store.Txn().Then(Op.Put(key, value)).CommitAsync().AsTask(),
        _ => store.RunAsync(tx =>
        {
            tx.Put(key, value);
            return Task.CompletedTask;
        }),
    };

    [JsonSerializable(typeof(object))]
    [JsonSerializable(typeof(PublicVersion))]
    [JsonSerializable(typeof(InternalVersion))]
    [JsonSerializable(typeof(PrivateSetter))]
    [JsonSerializable(typeof(IgnoredVersion))]
    [JsonSerializable(typeof(InitOnlyVersion))]
    [JsonSerializable(typeof(Shape))]
    private sealed partial class EntityContext : JsonSerializerContext;
}
