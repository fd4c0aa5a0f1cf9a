using RedisLocking.Analyzers.Tests.Harness;
using RedisLocking.Analyzers.Tests.Readers;

namespace RedisLocking.Analyzers.Tests.Requests;

[Tier.System, CpuIntensive]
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
    public Task Lock_on_a_FastEndpoints_request_is_not_reported(string source) => Verify.DiagnosticsAsync($"{source} {Framework}");

    [Fact]
    public Task Lock_on_a_FastEndpoints_response_is_reported() =>
        Verify.DiagnosticsAsync($$"""[{|RL0009:Locked("a")|}] record Cart; class Checkout : FastEndpoints.Endpoint<string, Cart>; {{Framework}}""");

    [Theory]
    [InlineData("Idempotent")]
    [InlineData("Fenced<int>")]
    public async Task Idempotent_or_Fenced_on_a_FastEndpoints_request_is_reported(string attribute) =>
        (await Verify.DiagnosticsAsync($"[{{|RL0009:{attribute}|}}] {Cart} {Checkout} {FencedAttributeTests.Attribute} {Framework}"))
            .ShouldHaveSingleItem().ShouldContain("on a FastEndpoints request; apply it to the endpoint class");

    [Theory]
    [InlineData("{id}")]
    [InlineData("{body:Id}")]
    public Task Placeholder_that_is_not_a_property_of_the_FastEndpoints_request_is_reported(string placeholder) =>
        Verify.DiagnosticsAsync($$"""[Locked({|RL0002:"cart:{{placeholder}}"|})] record Cart(int Id); {{Checkout}} {{Framework}}""");

    [Theory]
    [InlineData("""{|RL0010:Locked("a")|}""", "")]
    [InlineData("""Locked("a")""", ".AddRedisLocks()")]
    [InlineData("""Locked("a")""", ".BuildServiceProvider().GetService<IMessageLocks>()")]
    public Task FastEndpoints_request_needs_the_endpoint_registration_unless_it_might_be_a_message(string attribute, string call) =>
        Verify.ProgramDiagnosticsAsync(
            $"WebApplication.CreateBuilder().Services.AddInMemoryLocking(){call}; [{attribute}] record Cart; {Checkout} {Framework}");
}
