using RedisLocking.Analyzers.Tests.Harness;
using RedisLocking.Analyzers.Tests.Readers;

namespace RedisLocking.Analyzers.Tests.Requests;

[Tier.Unit]
public sealed class FastEndpointsRequestTests
{
    private const string Cart = """[Locked("cart:{Id}")] record Cart(int Id);""";
    private const string Checkout = "class Checkout : FastEndpoints.Endpoint<Cart>;";

    private const string Framework = """
        namespace FastEndpoints
        {
            public abstract class BaseEndpoint;
            public abstract class Endpoint<TRequest, TResponse> : BaseEndpoint;
            public abstract class Endpoint<TRequest> : Endpoint<TRequest, object>;
        }
        """;

    [Theory]
    [InlineData($"{Cart} {Checkout}")]
    [InlineData($"{Cart} class Checkout : FastEndpoints.Endpoint<Cart, string>;")]
    [InlineData($"{Cart} abstract class Base<T> : FastEndpoints.Endpoint<T>; class Checkout : Base<Cart>;")]
    [InlineData($"{Cart} record BigCart() : Cart(1); class Checkout : FastEndpoints.Endpoint<BigCart>;")]
    public Task A_lock_on_the_request_of_an_endpoint_is_read(string source) => Verify.FoundAsync($"{source} {Framework}");

    [Fact]
    public Task A_lock_on_its_response_is_not() =>
        Verify.FoundAsync($$"""[{|RL0009:Locked("a")|}] record Cart; class Checkout : FastEndpoints.Endpoint<string, Cart>; {{Framework}}""");

    [Theory]
    [InlineData("Idempotent")]
    [InlineData("Fenced<int>")]
    public async Task The_other_attributes_belong_on_the_endpoint(string attribute) =>
        (await Verify.FoundAsync($"[{{|RL0009:{attribute}|}}] {Cart} {Checkout} {FencedAttributeTests.Attribute} {Framework}"))
            .ShouldHaveSingleItem().ShouldContain("on a request of FastEndpoints; put it on the class of the endpoint");

    [Theory]
    [InlineData("{id}")]
    [InlineData("{body:Id}")]
    public Task Its_placeholders_are_properties(string placeholder) =>
        Verify.FoundAsync($$"""[Locked({|RL0002:"cart:{{placeholder}}"|})] record Cart(int Id); {{Checkout}} {{Framework}}""");

    [Theory]
    [InlineData("""{|RL0010:Locked("a")|}""", "")]
    [InlineData("""Locked("a")""", ".AddEndpointLocking()")]
    [InlineData("""Locked("a")""", ".BuildServiceProvider().GetService<IMessageLocks>()")]
    public Task It_needs_the_registration_for_endpoints_unless_it_may_be_a_message(string attribute, string call) => Verify.FoundInProgramAsync(
        $"WebApplication.CreateBuilder().Services.AddInMemoryLocking(){call}; [{attribute}] record Cart; {Checkout} {Framework}");
}
