using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Endpoints;

[Tier.Unit]
public sealed class KeyTests
{
    private const string Invalid = """Key = {|RL0001:"{header:x"|}""";
    private const string Unknown = """Key = {|RL0002:"{body:order_id}"|}""";
    private const string Unchecked = "Key = \"{body:order_id}\"";
    private const string Map = """app.MapPost("/", (Payment payment) => 1)""";

    [Theory]
    [InlineData($"""app.MapPost("/", [Idempotent({Invalid})] () => 1);""")]
    [InlineData($"""app.MapPost("/", Pay); [Idempotent({Invalid})] static int Pay() => 1;""")]
    [InlineData($"{Map}.RequireIdempotency(new IdempotentAttribute {{ {Invalid} }});")]
    [InlineData($"IdempotencyPolicy policy = new() {{ {Invalid} }};")]
    [InlineData($"""app.MapPost("/", [Idempotent(RequireKey = false, {Unknown})] (Payment payment) => 1);""")]
    [InlineData($"{Map}.RequireIdempotency(new IdempotentAttribute {{ {Unknown} }});")]
    [InlineData($$"""{{Map}}.RequireIdempotency(new IdempotencyPolicy { {{Unknown}} }).RequireLock("a");""")]
    [InlineData("""app.MapPost("/{id}", [Idempotent(Key = {|RL0002:"{route:key}"|})] () => 1);""")]
    public Task Invalid_idempotency_key_of_a_mapped_endpoint_is_reported(string statements) => Verify.DiagnosticsAsync(CreateRoutes(statements));

    [Theory]
    [InlineData("""app.MapPost("/", [Idempotent(Key = "{body:request_id}:{body:requestId}:{header:x}:{form:y}")] (Payment payment) => 1);""")]
    [InlineData("""app.MapPost("/", [Idempotent(Key = null)] (Payment payment) => 1);""")]
    [InlineData($"""app.MapPost("/", [Idempotent({Unchecked})] (Payment payment) => 1).DisableIdempotency();""")]
    [InlineData($"""app.MapPost("/", [Idempotent({Unchecked})] (Payment payment) => 1).RequireIdempotency();""")]
    [InlineData($$"""app.MapGroup("/").RequireIdempotency(new IdempotencyPolicy { {{Unchecked}} }).MapPost("/", (Payment payment) => 1);""")]
    [InlineData("""new Payment(default).Key = "{";""")]
    public Task Idempotency_key_that_might_be_valid_is_not_reported(string statements) => Verify.DiagnosticsAsync(CreateRoutes(statements));

    [Fact]
    public Task Action_key_is_checked_against_its_inputs_but_controller_key_is_only_parsed() => Verify.DiagnosticsAsync(
        $$"""
        public record Payment(Guid RequestId);
        [Idempotent({{Invalid}})] public class Refunds : ControllerBase;
        [Idempotent({{Unchecked}})] public class Payments : ControllerBase
        {
            [HttpPost("a"), Idempotent({{Unknown}})] public void Pay([FromBody] Payment payment) { }
            [HttpPost("b"), Idempotent({{Invalid}})] public void Cancel() { }
            [HttpPost("c"), Idempotent(Key = "{body:requestId}")] public void Refund([FromBody] Payment payment) { }
            [HttpPost("d")] public void Other([FromBody] Payment payment) { }
        }
        """);

    [Fact]
    public async Task Idempotency_key_that_the_handler_does_not_read_is_only_a_suggestion()
    {
        using var workspace = new AdhocWorkspace();
        var code = CreateRoutes($"""app.MapPost("/", [Idempotent({Unchecked})] (Payment payment) => 1);""");

        var found = await AnalyzedCode.FindAsync(AnalyzedCode.CreateProject(workspace, code, nullable: true));

        found.ShouldHaveSingleItem().Severity.ShouldBe(DiagnosticSeverity.Info);
    }

    private static string CreateRoutes(string statements) =>
        $"static class Routes {{ static void Add(WebApplication app) {{ {statements} }} }}"
        + "record Payment(Guid RequestId) { public string? Key { get; set; } }";
}
