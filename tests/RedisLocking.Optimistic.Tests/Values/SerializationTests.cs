using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using static RedisLocking.Optimistic.Tests.Values.Shapes;

namespace RedisLocking.Optimistic.Tests.Values;

/// <summary>Tests which members the store restores, recalculates, or rejects.</summary>
[Tier.Unit]
public sealed partial class SerializationTests
{
    private const string Key = "value";

    private InMemoryVersionedStore _store = new();

    private interface IEvent;

    [Fact]
    public async Task Tuple_is_stored_in_the_format_of_IncludeFields()
    {
        (await RoundTripAsync(("ann", 5))).ShouldBe(("ann", 5));

        (await _store.GetValueAsync<JsonElement>(Key)).GetRawText().ShouldBe("""{"item1":"ann","item2":5}""");
    }

    [Fact]
    public async Task Rejection_contains_the_path_of_the_lost_member()
    {
        await ShouldRejectAsync(GetOnlyList<PublicField<int>>.Of(PublicField<int>.Of(5)), "GetOnlyList`1.Items[].Content would not be read back");
        await ShouldRejectAsync(new Dictionary<string, object> { ["a"] = PublicField<int>.Of(5) }, "Dictionary`2[].Content");
        await ShouldRejectAsync<Settable<int>>(new Derived<int> { Extra = 5 }, "Derived`1.Extra");
        await ShouldRejectAsync(new Positional<IEvent>(new Placed()), "$.content");
        await ShouldRejectAsync(new OmittedDefault { Count = 0 }, "OmittedDefault.Count");
    }

    [Fact]
    public async Task Derived_property_is_recalculated_instead_of_restored()
    {
        (await RoundTripAsync(new Price(10) with { Net = 20 })).Gross.ShouldBe(24);
        (await RoundTripAsync(new Invoice(5))).Total.Amount.ShouldBe(5);
        (await ReadJsonAsync<Route>("""{"stops":[1,2],"doubled":[7]}""")).Doubled.ShouldBe([2, 4]);
    }

    [Fact]
    public async Task Static_collection_is_not_overwritten_by_a_stored_one()
    {
        (await ReadJsonAsync<Defaults>("""{"tags":["old"]}""")).Tags.ShouldBe(["current"]);

        new Defaults().Tags.ShouldBe(["current"]);
    }

    [Fact]
    public async Task Pending_events_of_a_marker_interface_are_omitted_and_other_members_are_restored()
    {
        var order = new Order { Events = { new Placed() } };
        order.Pay(5);

        var read = await RoundTripAsync(order);

        read.Paid.ShouldBe(5);
        read.Events.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("""{"id":1,"paid":"five"}""")]
    [InlineData("""{"id":1,"paid":null}""")]
    [InlineData("""{"id":1,"events":[{}],"total":{"amount":5},"notes":["a"]}""")]
    public async Task Stored_value_remains_readable_if_a_member_with_a_private_setter_cannot_be_restored(string json) =>
        (await ReadJsonAsync<Order>(json)).Id.ShouldBe(1);

    [Fact]
    public async Task Ignored_members_are_neither_stored_nor_rejected()
    {
        await _store.PutAsync(Key, new Ignoring { Cache = "a", Scratch = "b", Password = "c" });

        (await _store.GetValueAsync<JsonElement>(Key)).GetRawText().ShouldBe("{}");
    }

    [Fact]
    public async Task IgnoreReadOnlyProperties_still_omits_a_property_with_a_private_setter()
    {
        UseOptions(options => options.IgnoreReadOnlyProperties = true);

        await _store.PutAsync(Key, PrivateSetter<int>.Of(5));

        (await _store.GetValueAsync<JsonElement>(Key)).GetRawText().ShouldBe("{}");
    }

    [Fact]
    public async Task Collections_without_a_defined_order_are_accepted()
    {
        var boxes = Enumerable.Range(0, 20).Select(Settable<int>.Of).ToImmutableHashSet();

        (await RoundTripAsync(boxes)).Select(box => box.Content).ShouldBe(Enumerable.Range(0, 20), ignoreOrder: true);
        (await RoundTripAsync(new ConcurrentDictionary<int, byte[]> { [1] = [2], [40] = [3] }))[40].ShouldBe([3]);
    }

    [Fact]
    public async Task Query_or_read_only_view_is_accepted_if_its_items_are_read_back()
    {
        List<Settable<int>?> boxes = [Settable<int>.Of(2), null];
        await _store.PutAsync("query", boxes.OrderBy(box => box?.Content));
        await _store.PutAsync("view", new Dictionary<string, int> { ["a"] = 1 }.AsReadOnly());

        (await _store.GetValueAsync<List<Settable<int>?>>("query"))!.Select(box => box?.Content).ShouldBe([null, 2]);
        (await _store.GetValueAsync<Dictionary<string, int>>("view"))!["a"].ShouldBe(1);
        await ShouldRejectAsync(new[] { PublicField<int>.Of(5) }.AsReadOnly(), "[].Content");
    }

    [Fact]
    public async Task Cycle_is_restored_with_a_reference_handler()
    {
        UseOptions(options => options.ReferenceHandler = ReferenceHandler.Preserve);
        var root = new Node();
        root.Children.Add(new Node { Parent = root });

        var read = await RoundTripAsync(root);

        read.Children.ShouldHaveSingleItem().Parent.ShouldBeSameAs(read);
    }

    [Fact]
    public async Task Source_generated_contract_restores_and_rejects_the_same_members()
    {
        UseOptions(options => options.TypeInfoResolver = ShapeContext.Default);

        (await RoundTripAsync(("ann", 5))).ShouldBe(("ann", 5));
        (await RoundTripAsync(PrivateSetter<int>.Of(5))).Content.ShouldBe(5);
        (await RoundTripAsync(GetOnlyList<int>.Of(5))).Items.ShouldBe([5, 5]);
        await ShouldRejectAsync(PublicField<int>.Of(5), "PublicField`1.Content");
    }

    private void UseOptions(Action<JsonSerializerOptions> configure)
    {
        var options = new InMemoryStoreOptions();
        configure(options.SerializerOptions);
        _store = new InMemoryVersionedStore(options);
    }

    private async Task<T> RoundTripAsync<T>(T value)
    {
        await _store.PutAsync(Key, value);
        return (await _store.GetValueAsync<T>(Key))!;
    }

    private async Task<T> ReadJsonAsync<T>(string json)
    {
        await _store.ExecuteAsync(new TransactionRequest([], [Operation.Put(Key, Encoding.UTF8.GetBytes(json))], []));
        return (await _store.GetValueAsync<T>(Key))!;
    }

    private async Task ShouldRejectAsync<T>(T value, string member) =>
        (await Should.ThrowAsync<ArgumentException>(async () => await _store.PutAsync(Key, value))).Message.ShouldContain(member);

    private sealed record Placed : IEvent;

    private sealed record Price(decimal Net)
    {
        public decimal Gross { get; } = Net * 1.2m;
    }

    private sealed record Route(List<int> Stops)
    {
        public List<int> Doubled { get; } = Stops.ConvertAll(stop => stop * 2);
    }

    private sealed class Money
    {
        private Money(decimal amount) => Amount = amount;

        public decimal Amount { get; }

        public static Money Of(decimal amount) => new(amount);
    }

    private sealed class Invoice(decimal amount)
    {
        public decimal Amount { get; } = amount;

        public Money Total { get; } = Money.Of(amount);
    }

    private sealed class Order
    {
        public int Id { get; set; }

        public int Paid { get; private set; }

        public Money Total { get; private set; } = Money.Of(0);

        public ReadOnlyCollection<string> Notes { get; private set; } = new([]);

        public List<IEvent> Events { get; } = [];

        public void Pay(int amount) => Paid += amount;
    }

    private sealed class Defaults
    {
        private static readonly List<string> Shared = ["current"];

        public List<string> Tags { get; } = Shared;
    }

    private sealed class OmittedDefault
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Count { get; set; } = 5;
    }

    private sealed class Ignoring
    {
        [JsonIgnore]
        public string? Password;

        [JsonIgnore]
        public string? Cache { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
        public string? Scratch { get; set; }
    }

    private sealed class Node
    {
        public Node? Parent { get; set; }

        public List<Node> Children { get; } = [];
    }

    [JsonSerializable(typeof((string, int)))]
    [JsonSerializable(typeof(PrivateSetter<int>))]
    [JsonSerializable(typeof(GetOnlyList<int>))]
    [JsonSerializable(typeof(PublicField<int>))]
    private sealed partial class ShapeContext : JsonSerializerContext;
}
