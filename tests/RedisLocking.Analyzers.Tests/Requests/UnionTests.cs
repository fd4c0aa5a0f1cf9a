using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Requests;

[Tier.System, CpuIntensive]
public sealed class UnionTests
{
    private const string Types = """
        record Deposit(int Account, int Credit);
        record Withdraw(int? Account, int Debit);
        record Transfer(string Account);
        record OrderId(int Value);
        union Id(int, Guid);
        union TypedId(OrderId, Deposit);
        union Operation(Deposit, Withdraw);
        union Nested(Operation, OrderId);
        union Mixed(Deposit, Transfer);
        union OneOrMany<T>(T, List<T>);
        union Labeled(Deposit, Transfer) { public override string ToString() => ""; public int Account => 1; }
        [System.Text.Json.Serialization.JsonUnion] union Classified(Deposit, Withdraw);
        """;

    [Theory]
    [InlineData("Id", "{Item}")]
    [InlineData("Id?", "{Item}")]
    [InlineData("Id[]", "{Item}")]
    [InlineData("OneOrMany<int>", "{Item}")]
    [InlineData("Labeled", "{Item}:{Item.Account}")]
    [InlineData("TypedId", "{Item.Value}")]
    [InlineData("Operation", "{Item.Account}:{Item.Debit}")]
    [InlineData("Nested", "{Item.Account}")]
    [InlineData("List<Operation>", "{Item.Account}")]
    [InlineData("OneOrMany<Deposit>", "{Item.Account}")]
    public Task Request_placeholder_that_passes_through_a_union_is_not_reported(string type, string template) =>
        Verify.DiagnosticsAsync($"""[Locked("a:{template}")] record Pay({type} Item) : IRequest; {Types}""");

    [Theory]
    [InlineData("Operation", "{Item}", "is a Deposit, which is not a single value")]
    [InlineData("Operation", "{Item.account}", "Operation has the properties Account, Credit, Debit; write {Item.Account}")]
    [InlineData("Mixed", "{Item.Account}", "which is a int in Deposit but a string in Transfer; use one type in all cases")]
    public async Task Request_placeholder_without_an_exact_name_is_reported(string type, string template, string message) =>
        (await Verify.DiagnosticsAsync($$"""[Locked({|RL0002:"a:{{template}}"|})] record Pay({{type}} Item) : IRequest; {{Types}}"""))
            .ShouldHaveSingleItem().ShouldContain(message);

    [Fact]
    public Task Placeholder_of_a_union_request_refers_to_the_properties_of_its_cases() => Verify.DiagnosticsAsync(
        $$"""[Locked("a:{Account}", {|RL0002:"b:{Other}"|})] union Command(Deposit, Withdraw) : IRequest; {{Types}}""");

    [Fact]
    public Task Case_of_a_union_request_is_checked_as_a_request() => Verify.DiagnosticsAsync(
        """
        [Locked("a:{Id}")] record Open(int Id);
        [Locked({|RL0002:"a:{Other}"|})] record Close(int Id);
        [Locked("a"), {|RL0009:Fenced|}] record Book;
        union Command(Open, Close, Book) : IRequest;
        """);

    [Fact]
    public Task Case_of_a_union_with_its_own_lock_is_reported_if_it_is_not_a_request() => Verify.DiagnosticsAsync(
        """[{|RL0009:Locked("a")|}] record Open; [Locked("b")] union Command(Open, int) : IRequest;""");

    [Fact]
    public Task Inner_can_refer_to_a_union_unless_a_case_is_never_a_request() => Verify.DiagnosticsAsync(
        $$"""
        [Locked("request:{Id}", Inner = nameof(Command))] record Identified(Operation Command, Guid Id) : IRequest;
        [Locked(Inner = "Value")] union Command(Deposit, Withdraw) : IRequest;
        [Locked(Inner = {|RL0002:nameof(Command)|})] record Batch(OneOrMany<Deposit> Command) : IRequest;
        {{Types}}
        """);

    [Theory]
    [InlineData("Operation")]
    [InlineData("Classified")]
    [InlineData("Nested")]
    public async Task Body_placeholder_is_compared_with_the_cases_of_a_union(string type) =>
        (await Verify.DiagnosticsAsync(
            $$"""
            static class Endpoints
            {
                static void Map(WebApplication app)
                {
                    app.MapPost("/a", ({{type}} body) => 1).RequireLock("a:{body:account}:{body:debit}");
                    app.MapPost("/b", ({{type}} body) => 1).RequireLock({|RL0002:"a:{body:acount}"|});
                }
            }
            {{Types}}
            """)).ShouldHaveSingleItem().ShouldEndWith("write {body:account}");
}
