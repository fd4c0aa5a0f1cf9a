using System.Globalization;
using System.Numerics;
using RedisLocking.Core.Requests.Messages;

namespace RedisLocking.MediatR.Tests.Requests;

/// <summary>Tests the lock names of placeholders that refer to a union or pass through one.</summary>
[Tier.Unit]
public sealed class UnionPlaceholderTests
{
    private static readonly Guid Ada = new("5f0c1a52-3f0e-4f6b-9d8e-0a4b3a3a7c11");

    [Fact]
    public void Union_has_the_name_of_its_case()
    {
        GetNames(new ByValue<Id>(7)).ShouldBe(["a:7"]);
        GetNames(new ByValue<Id?>(new Id(Ada))).ShouldBe([$"a:{Ada}"]);
        GetNames(new ByValue<Id>(Decimal64.Parse("1.50", CultureInfo.InvariantCulture))).ShouldBe(["a:1.5"]);
    }

    [Fact]
    public void Union_with_its_own_ToString_has_that_text_as_its_name() => GetNames(new ByValue<Labeled>(7)).ShouldBe(["a:label-7"]);

    [Fact]
    public void Each_element_of_a_list_of_unions_or_of_a_list_case_is_locked()
    {
        GetNames(new ByValue<Id[]>([7, Ada])).ShouldBe(["a:7", $"a:{Ada}"]);
        GetNames(new ByValue<OneOrMany<int>>(new List<int> { 1, 2 })).ShouldBe(["a:1", "a:2"]);
        GetNames(new ByValue<OneOrMany<int>>(3)).ShouldBe(["a:3"]);
        GetNames(new ByAccount<OneOrMany<Deposit>>(new List<Deposit> { new(1), new(2) })).ShouldBe(["a:1", "a:2"]);
        GetNames(new ByAccount<Operation[]>([new Deposit(1), new Withdraw(2)])).ShouldBe(["a:1", "a:2"]);
    }

    [Fact]
    public void Path_continues_with_the_property_of_the_case()
    {
        GetNames(new ByAccount<Operation>(new Deposit(7))).ShouldBe(["a:7"]);
        GetNames(new ByAccount<Nested>(new Operation(new Withdraw(8)))).ShouldBe(["a:8"]);
        GetNames(new LockedOperation(new Withdraw(9))).ShouldBe(["a:9"]);
    }

    [Fact]
    public void Value_in_a_path_refers_to_the_property_of_a_typed_ID() => GetNames(new ByTypedId(new OrderId(7))).ShouldBe(["a:7"]);

    [Fact]
    public void Property_of_the_union_takes_precedence_over_its_cases() => GetNames(new ByAccount<Computed>(new Deposit(7))).ShouldBe(["a:computed"]);

    [Fact]
    public void Value_is_missing_if_the_union_has_no_case_or_its_case_lacks_the_property()
    {
        object[] messages = [new ByValue<Id>(default), new ByAccount<Operation>(default), new ByAccount<Nested>(new OrderId(7))];

        foreach (var message in messages)
            GetSettings(message.GetType()).GetNames(message).RejectedValue.ShouldNotBeNull();
    }

    [Theory]
    [InlineData(typeof(ByAccount<Mixed>), "which is a Int32 in Deposit but a String in Transfer; use one type in all cases of Mixed")]
    [InlineData(typeof(ByAccount<Id>), "{Item.Account} refers to 'Account'")]
    [InlineData(typeof(ByValue<Operation>), "{Item} is a Deposit, which is not a single value")]
    [InlineData(typeof(ByValue<Operation[]>), "Operation has the properties Account")]
    [InlineData(typeof(Misspelled), "Operation has the properties Account. Write {Item.Account}")]
    public void Placeholder_without_an_exact_name_is_rejected_with_the_reason(Type message, string reason) =>
        Should.Throw<InvalidOperationException>(() => GetSettings(message)).Message.ShouldContain(reason);

    private static LockedMessage GetSettings(Type type) => LockedMessage.Find(type, new LockPolicies()).ShouldNotBeNull();

    private static IEnumerable<string> GetNames(object message) => GetSettings(message.GetType()).GetNames(message).All.Select(name => name.Value);

    private union Id(int, Guid, Decimal64);

    private union TypedId(OrderId, CustomerId);

    private union OneOrMany<T>(T, List<T>);

    private union Operation(Deposit, Withdraw);

    private union Nested(Operation, OrderId);

    private union Mixed(Deposit, Transfer);

    [Locked("a:{Account}")]
    private union LockedOperation(Deposit, Withdraw);

    private union Labeled(int, string)
    {
        public override string ToString() => $"label-{Value}";
    }

    private union Computed(Deposit, Transfer)
    {
        public string? Account => Value is null ? null : "computed";
    }

    [Locked("a:{Item}")]
    private sealed record ByValue<T>(T Item);

    [Locked("a:{Item.Account}")]
    private sealed record ByAccount<T>(T Item);

    [Locked("a:{Item.Value}")]
    private sealed record ByTypedId(TypedId Item);

    [Locked("a:{Item.account}")]
    private sealed record Misspelled(Operation Item);

    private sealed record Deposit(int Account);

    private sealed record Withdraw(int? Account);

    private sealed record Transfer(string Account);

    private sealed record OrderId(int Value);

    private sealed record CustomerId(int Value);
}
