using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Endpoints;

[Tier.System, CpuIntensive]
public sealed class KeyTests
{
    private const string MalformedKey = """Key = {|RL0001:"{header:x"|}""";

    // Payment has no order ID. Only the first of these two keys is marked with an expected diagnostic.
    private const string ReportedUnknownKey = """Key = {|RL0002:"{body:order_id}"|}""";
    private const string UnknownKey = "Key = \"{body:order_id}\"";

    private const string Map = """app.MapPost("/", (Payment payment) => 1)""";

    [Theory]
    [InlineData($"""app.MapPost("/", [Idempotent({MalformedKey})] () => 1);""")]
    [InlineData($"""app.MapPost("/", Pay); [Idempotent({MalformedKey})] static int Pay() => 1;""")]
    [InlineData($"{Map}.RequireIdempotency(new IdempotentAttribute {{ {MalformedKey} }});")]
    [InlineData($"IdempotencyPolicy policy = new() {{ {MalformedKey} }};")]
    [InlineData($"""app.MapPost("/", [Idempotent(RequireKey = false, {ReportedUnknownKey})] (Payment payment) => 1);""")]
    [InlineData($"{Map}.RequireIdempotency(new IdempotentAttribute {{ {ReportedUnknownKey} }});")]
    [InlineData($$"""{{Map}}.RequireIdempotency(new IdempotencyPolicy { {{ReportedUnknownKey}} }).RequireLock("a");""")]
    [InlineData("""app.MapPost("/{id}", [Idempotent(Key = {|RL0002:"{route:key}"|})] () => 1);""")]
    public Task Invalid_idempotency_key_of_a_mapped_endpoint_is_reported(string statements) => Verify.DiagnosticsAsync(CreateRoutes(statements));

    [Theory]
    [InlineData("""app.MapPost("/", [Idempotent(Key = "{body:request_id}:{body:requestId}:{header:x}:{form:y}")] (Payment payment) => 1);""")]
    [InlineData("""app.MapPost("/", [Idempotent(Key = null)] (Payment payment) => 1);""")]
    [InlineData($"""app.MapPost("/", [Idempotent({UnknownKey})] (Payment payment) => 1).DisableIdempotency();""")]
    [InlineData($"""app.MapPost("/", [Idempotent({UnknownKey})] (Payment payment) => 1).RequireIdempotency();""")]
    [InlineData($$"""app.MapGroup("/").RequireIdempotency(new IdempotencyPolicy { {{UnknownKey}} }).MapPost("/", (Payment payment) => 1);""")]
    [InlineData("""new Payment(default).Key = "{";""")]
    public Task Idempotency_key_that_might_be_valid_is_not_reported(string statements) => Verify.DiagnosticsAsync(CreateRoutes(statements));

    [Fact]
    public Task Action_key_is_checked_against_its_inputs_but_controller_key_is_only_parsed() => Verify.DiagnosticsAsync(
        $$"""
        public record Payment(Guid RequestId);
        [Idempotent({{MalformedKey}})] public class Refunds : ControllerBase;
        [Idempotent({{UnknownKey}})] public class Payments : ControllerBase
        {
            [HttpPost("a"), Idempotent({{ReportedUnknownKey}})] public void Pay([FromBody] Payment payment) { }
            [HttpPost("b"), Idempotent({{MalformedKey}})] public void Cancel() { }
            [HttpPost("c"), Idempotent(Key = "{body:requestId}")] public void Refund([FromBody] Payment payment) { }
            [HttpPost("d")] public void Other([FromBody] Payment payment) { }
        }
        """);

    [Fact]
    public async Task Idempotency_key_that_the_handler_does_not_read_is_only_a_suggestion()
    {
        using var workspace = new AdhocWorkspace();
        var code = CreateRoutes($"""app.MapPost("/", [Idempotent({UnknownKey})] (Payment payment) => 1);""");

        var diagnostics = await AnalyzedCode.FindAsync(AnalyzedCode.CreateProject(workspace, code, nullable: true));

        diagnostics.ShouldHaveSingleItem().Severity.ShouldBe(DiagnosticSeverity.Info);
    }

    private static string CreateRoutes(string statements) =>
        $"static class Routes {{ static void Add(WebApplication app) {{ {statements} }} }}"
        + "record Payment(Guid RequestId) { public string? Key { get; set; } }";
}
