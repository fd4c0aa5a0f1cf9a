using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Requests;

[Tier.System, CpuIntensive]
public sealed class InnerTests
{
    private const string Types = """
        record Pay : IRequest;
        record struct OrderId(int Value) { public override string ToString() => ""; }
        sealed class Batch : List<Pay>, IRequest;
        class Open { public override string ToString() => ""; }
        sealed record Plain(int Id);
        """;

    [Theory]
    [InlineData("Pay[]")]
    [InlineData("List<Pay>")]
    [InlineData("IEnumerable<Pay>")]
    [InlineData("string")]
    [InlineData("Guid")]
    [InlineData("bool")]
    [InlineData("DayOfWeek")]
    [InlineData("OrderId")]
    public async Task Inner_property_that_cannot_be_a_request_is_reported(string type) =>
        (await Verify.DiagnosticsAsync($$"""[Locked(Inner = {|RL0002:nameof(Command)|})] record Wrapper({{type}}? Command) : IRequest; {{Types}}"""))
            .ShouldHaveSingleItem().ShouldStartWith($"Inner of [Locked] refers to a {type}");

    [Theory]
    [InlineData("Pay")]
    [InlineData("T")]
    [InlineData("object")]
    [InlineData("IRequest<int>")]
    [InlineData("Batch")]
    [InlineData("Open")]
    [InlineData("Plain")]
    public Task Inner_property_that_might_be_a_request_is_not_reported(string type) =>
        Verify.DiagnosticsAsync($"[Locked(Inner = nameof(Command))] record Wrapper<T>({type} Command) : IRequest; {Types}");

    [Fact]
    public Task Template_of_a_wrapper_is_checked_against_the_properties_of_the_wrapper() => Verify.DiagnosticsAsync(
        """
        [Locked("request:{Id}", Inner = nameof(Command))] record Identified<TCommand, TResult>(TCommand Command, Guid Id) : IRequest<TResult>;
        [Locked({|RL0002:"request:{Key}"|}, Inner = nameof(Command))] record Misspelled(object Command, Guid Id) : IRequest;
        """);

    [Fact]
    public async Task Inner_that_does_not_refer_to_a_property_is_reported_for_any_message() =>
        (await Verify.DiagnosticsAsync(
            """
            [assembly: ReadsLockAttributes(AttributePlaces.Messages)]
            [Locked(Inner = {|RL0002:"command"|})] record Wrapper(object Command);
            """)).ShouldHaveSingleItem().ShouldBe("Inner of [Locked] refers to 'command'; Wrapper has the property Command");

    [Fact]
    public Task Inner_of_an_abstract_wrapper_is_checked_for_each_derived_type() => Verify.DiagnosticsAsync(
        """[Locked(Inner = "Command")] abstract record Wrapper : IRequest; record Right(object Command) : Wrapper; record {|RL0002:Wrong|} : Wrapper;""");
}
