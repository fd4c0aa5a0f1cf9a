using System.Collections.Immutable;
using Microsoft.Extensions.Primitives;
using RedisLocking.Core.Requests.Messages;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.MediatR.Tests.Requests;

/// <summary>Tests the lock names of a placeholder that refers to a list, or passes through one.</summary>
[Tier.Unit]
public sealed class ListNamesTests
{
    [Fact]
    public void Each_element_of_a_list_is_locked()
    {
        GetNames(new Whole<int[]>([8, 7, 8])).ShouldBe(["item:8", "item:7"]);
        GetNames(new Whole<IEnumerable<decimal>>([1.0m, 1.00m, -2.50m])).ShouldBe(["item:1", "item:-2.5"]);
        GetNames(new Whole<ImmutableArray<DayOfWeek>?>([DayOfWeek.Monday])).ShouldBe(["item:Monday"]);
        GetNames(new Whole<HashSet<string>>(["a:b"])).ShouldBe(["item:a%3Ab"]);
    }

    [Fact]
    public void Path_through_nested_lists_locks_the_property_of_each_element() =>
        GetNames(new Shipment([new([new(7, 1), new(8, 1)]), null, new(null), new([null, new(9, 1), new(7, 2)])])).ShouldBe(["item:7", "item:8", "item:9"]);

    [Fact]
    public void List_is_combined_with_the_other_placeholders_and_their_modifiers() =>
        GetNames(new ReserveSeats(5, ["A1", " b2 ", null, " "])).ShouldBe(["seat:5:a1", "seat:5:b2"]);

    [Fact]
    public void Two_placeholders_through_one_list_produce_one_name_for_each_element()
    {
        GetNames(new Combined([new(1, 2), new(3, 4), new(1, 2)])).ShouldBe(["1:2", "3:4"]);
        GetNames(new Combined([.. Enumerable.Range(0, 500).Select(index => new Line(index, index))])).Length.ShouldBe(500);
    }

    [Fact]
    public void Names_of_generated_lists_equal_those_of_nested_loops()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var request = new Delivery(Generate(() => new Box(random.Next(3), Generate(CreateItem))), Generate(() => random.Next(3)));
            var expected = from box in request.Boxes
                           from item in box.Items
                           from day in request.Days
                           select $"{box.Id}:{day}:{item.Sku}:{item.Variant ?? "none"}";

            GetNames(request).Distinct().ShouldBe(expected.Distinct(), ignoreOrder: true, $"Seed {seed}");

            Item CreateItem() => new(random.Next(3), random.GetItems<string?>([null, "red", "blue"], length: 1)[0]);
            T[] Generate<T>(Func<T> create) => [.. Enumerable.Range(0, random.Next(4)).Select(_ => create())];
        }
    }

    [Fact]
    public void Empty_list_needs_no_lock_but_a_null_list_or_element_is_a_missing_value()
    {
        Read(new Whole<int[]>([])).ShouldSatisfyAllConditions(names => names.All.ShouldBeEmpty(), names => names.RejectedValue.ShouldBeNull());
        Read(new Whole<int[]?>(null)).RejectedValue.ShouldNotBeNull();
        Read(new Whole<int?[]>([1, null])).RejectedValue.ShouldNotBeNull();
        Read(new ReserveSeats(5, ["A1", " "])).RejectedValue.ShouldNotBeNull();
        Read(new Shipment([new([new(7, 1)]), new([])])).RejectedValue.ShouldBeNull();
        Read(new Shipment([new([new(7, 1)]), new([]), new(null)])).RejectedValue.ShouldNotBeNull();
    }

    [Fact]
    public void Limit_does_not_depend_on_the_order_of_the_templates()
    {
        GetNames(new CustomerFirst(1, [.. Enumerable.Range(0, 500)])).Length.ShouldBe(501);
        GetNames(new CustomerLast(1, [.. Enumerable.Range(0, 500)])).Length.ShouldBe(501);
        Should.Throw<LockTemplateValueException>(() => GetNames(new CustomerFirst(1, [.. Enumerable.Range(0, 501)])));
        Should.Throw<LockTemplateValueException>(() => GetNames(new CustomerLast(1, [.. Enumerable.Range(0, 501)])));
    }

    [Fact]
    public void More_than_500_elements_are_rejected_without_reading_the_whole_list()
    {
        var readCount = 0;
        var hugeList = Enumerable.Range(0, 1_000_000).Select(_ => ++readCount);

        GetNames(new Whole<IEnumerable<int>>(Enumerable.Range(0, 500))).Length.ShouldBe(500);
        Should.Throw<LockTemplateValueException>(() => GetNames(new Whole<IEnumerable<int>>(hugeList))).Message.ShouldContain("at most 500");
        readCount.ShouldBe(501);
    }

    [Fact]
    public void Collection_with_its_own_property_or_ToString_has_one_lock()
    {
        GetNames(new Counted([new(7, 5), new(8, 6)])).ShouldBe(["item:2"]);
        GetNames(new Whole<StringValues>(new(["a", "b"]))).ShouldBe(["item:a%2Cb"]);
    }

    [Theory]
    [InlineData(typeof(Whole<List<Line>>), "specify a property of its elements, as in {Items.…}. Line has the properties ProductId, Count")]
    [InlineData(typeof(Whole<Dictionary<int, int>>), "specify a property of its elements, as in {Items.…}. KeyValuePair`2 has the properties Key, Value")]
    [InlineData(typeof(Whole<List<(int, int)>>), "add a property that returns the value to lock, or a list of such values")]
    [InlineData(typeof(Whole<List<int[]>>), "add a property that returns the value to lock, or a list of such values")]
    [InlineData(typeof(Whole<object[]>), "add a property that returns the value to lock, or a list of such values")]
    [InlineData(typeof(Whole<byte[]>), "add a property that returns the value to lock, or a list of such values")]
    [InlineData(typeof(Misspelled), "refers to 'ProductID'; Line has the properties ProductId, Count. Write {Lines.ProductId}")]
    public void Collection_without_lockable_elements_is_rejected_with_a_remedy(Type request, string remedy) =>
        Should.Throw<InvalidOperationException>(() => LockedMessage.Find(request, new LockPolicies())).Message.ShouldContain(remedy, Case.Sensitive);

    [Fact]
    public void Remedies_for_a_dictionary_tuples_and_bytes_produce_one_name_for_each_value() =>
        GetNames(new Remedies(new() { [1] = 5, [2] = 6 }, [(3, 5), (4, 6)], [0xAB, 0xCD])).ShouldBe(["a:1", "a:2", "b:1", "b:2", "c:3", "c:4", "d:ABCD"]);

    private static string[] GetNames<TRequest>(TRequest request)
        where TRequest : notnull =>
        [.. Read(request).All.Select(name => name.Value)];

    private static RequestNames Read(object request) => LockedMessage.Find(request.GetType(), new LockPolicies())!.GetNames(request);

    private sealed record Item(int Sku, string? Variant);

    private sealed record Box(int Id, Item[] Items);

    [Locked("{Boxes.Id}:{Days}:{Boxes.Items.Sku}:{Boxes.Items.Variant|default:none}")]
    private sealed record Delivery(Box[] Boxes, int[] Days);

    [Locked("customer:{Customer}", "item:{Items}")]
    private sealed record CustomerFirst(int Customer, int[] Items);

    [Locked("item:{Items}", "customer:{Customer}")]
    private sealed record CustomerLast(int Customer, int[] Items);

    private sealed record Line(int ProductId, int Count);

    private sealed record Parcel(List<Line?>? Lines);

    [Locked("item:{Items}")]
    private sealed record Whole<T>(T Items);

    [Locked("item:{Parcels.Lines.ProductId}")]
    private sealed record Shipment(IReadOnlyList<Parcel?> Parcels);

    [Locked("seat:{EventId}:{Seats|trim|lower}")]
    private sealed record ReserveSeats(int EventId, string?[] Seats);

    [Locked("{Lines.ProductId}:{Lines.Count}")]
    private sealed record Combined(Line[] Lines);

    [Locked("item:{Lines.Count}")]
    private sealed record Counted(List<Line> Lines);

    [Locked("item:{Lines.ProductID}")]
    private sealed record Misspelled(List<Line> Lines);

    [Locked("a:{Quantities.Key}", "b:{Quantities.Keys}", "c:{ProductIds}", "d:{HashText}")]
    private sealed record Remedies(Dictionary<int, int> Quantities, List<(int ProductId, int Quantity)> Lines, byte[] Hash)
    {
        public IEnumerable<int> ProductIds => Lines.Select(line => line.ProductId);

        public string HashText => Convert.ToHexString(Hash);
    }
}
