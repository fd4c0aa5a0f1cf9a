using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Values;

[Tier.Unit]
public sealed class UnionTests
{
    private const string Lower = "5f0c1a52-3f0e-4f6b-9d8e-0a4b3a3a7c11";
    private const string Upper = "5F0C1A52-3F0E-4F6B-9D8E-0A4B3A3A7C11";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Another_case_with_another_spelling_conflicts_with_the_lock_of_the_value(bool rejectsImmediately)
    {
        const string template = "account:{body:account}";
        LockedAttribute locked = rejectsImmediately ? new(template) { WhenValueIsMissing = WhenValueIsMissing.Reject } : new(template);
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", (Operation operation) => "ran").RequireLock(locked));
        await app.Http.PostJsonAsync("", $$"""{"account":"{{Lower}}","credit":5}""").ReadTextAsync();
        await using var otherHolder = await app.Locks.Mutex(app.Locks.Acquired.Single()).TryAcquireAsync();

        (await app.Http.PostJsonAsync("", $$"""{"account":"{{Upper}}","debit":5}""").GetStatusAsync()).ShouldBe(409);
    }

    [Theory]
    [InlineData("operation.account", $$$"""{"operation":{"account":"{{{Upper}}}","debit":5}}""", Lower)]
    [InlineData("operation.credit", $$$"""{"operation":{"account":"{{{Upper}}}","credit":"05"}}""", "5")]
    [InlineData("byName.a.debit", $$$$"""{"byName":{"a":{"account":"{{{{Upper}}}}","debit":"05"}}}""", "5")]
    [InlineData("accountOrName.account", $$$"""{"accountOrName":{"account":"{{{Upper}}}"}}""", Lower)]
    [InlineData("id", $$"""{"id":"{{Upper}}"}""", Lower)]
    [InlineData("id", """{"id":0}""", "0")]
    [InlineData("optionalId", $$"""{"optionalId":"{{Upper}}"}""", Lower)]
    [InlineData("ids", $$"""{"ids":["{{Upper}}",7,"{{Lower}}"]}""", Lower, "7")]
    [InlineData("accounts", $$"""{"operations":[{"account":"{{Upper}}","debit":5}]}""", Lower)]
    [InlineData("converted", """{"converted":"07"}""", "7")]
    [InlineData("formatted", """{"formatted":"n07"}""", "n7")]
    public async Task Union_is_locked_by_the_value_of_its_case(string path, string json, params string[] expected)
    {
        await using var app = await StartAsync<Request>($"{{body:{path}}}");

        foreach (var route in new[] { "minimal", "controller" })
        {
            app.Locks.Acquired.Clear();
            await app.Http.PostJsonAsync(route, json).ReadTextAsync();
            app.Locks.Acquired.Order(StringComparer.Ordinal).ShouldBe(expected, Case.Sensitive, route);
        }

        app.Logs.FromLibrary(LogLevel.Information).ShouldBeEmpty();
    }

    [Fact]
    public async Task Nullable_union_body_that_is_too_large_to_predict_is_locked_after_binding()
    {
        await using var app = await StartAsync<Operation?>("{body:account}");
        var json = $$"""{"account":"{{Upper}}","debit":5,"note":"{{new string('x', 70_000)}}"}""";

        await app.Http.PostJsonAsync("minimal", json).ReadTextAsync();
        await app.Http.PostJsonAsync("controller", json).ReadTextAsync();

        app.Locks.Acquired.ShouldBe([Lower, Lower]);
    }

    [Fact]
    public async Task Request_without_its_union_body_receives_400_as_it_does_without_a_lock()
    {
        await using var app = await StartAsync<Operation>("{body:account}");

        (await app.Http.PostAsync("minimal", content: null).GetStatusAsync()).ShouldBe(400);
    }

    [Theory]
    [InlineData("id", "{}")]
    [InlineData("id", """{"id":null}""")]
    [InlineData("ids", """{"ids":[7,null]}""")]
    [InlineData("operation.account", "{}")]
    [InlineData("operation.credit", $$$"""{"operation":{"account":"{{{Lower}}}","debit":5}}""")]
    [InlineData("accountOrName.account", """{"accountOrName":"ada"}""")]
    public async Task Union_without_a_case_or_whose_case_lacks_the_property_is_a_missing_value(string path, string json)
    {
        await using var app = await StartAsync<Request>($"{{body:{path}}}");

        (await app.Http.PostJsonAsync("minimal", json).GetStatusAsync()).ShouldBe(400);
        (await app.Http.PostJsonAsync("controller", json).GetStatusAsync()).ShouldBe(400);
    }

    [Theory]
    [InlineData("07", "7")]
    [InlineData(Upper, Lower)]
    public async Task Union_in_the_route_is_locked_by_the_value_of_its_case(string sent, string expected)
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/{id}", (Id id) => "ran").RequireLock("{id}"));

        await app.Http.PostAsync(sent, content: null).ReadTextAsync();

        app.Locks.Acquired.ShouldBe([expected]);
        app.Logs.FromLibrary(LogLevel.Information).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("mixed.account", "leads to different types (Guid, String)")]
    [InlineData("oneOrMany", "leads to different types (Int32, Int32[])")]
    [InlineData("objectOrList.account", "leads to different types (Deposit, List<Deposit>)")]
    [InlineData("accountOrName", "not each of its cases is a single value")]
    [InlineData("operations", "not each of its cases is a single value")]
    [InlineData("hidden.account", "leads through JsonElement in one union case")]
    [InlineData("operations.account", "passes through a JSON list")]
    [InlineData("operation.acount", "Write {body:operation.account}")]
    public async Task Placeholder_that_is_not_exact_for_each_case_fails_at_startup(string path, string expected)
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => StartAsync<InvalidRequest>($"{{body:{path}}}"));

        failure.Message.ShouldContain(expected);
    }

    [Theory]
    [InlineData("{body:operation.account}")]
    [InlineData("{body:id}")]
    public async Task Idempotency_key_in_a_union_finds_the_response_that_is_stored_under_its_sent_text(string key)
    {
        const string json = $$$"""{"id":"{{{Upper}}}","operation":{"account":"{{{Upper}}}","debit":5}}""";
        var policy = new IdempotencyPolicy { Key = key };
        await using var previous = await TestApp.StartAsync(app => app.MapPost("/", (JsonElement body) => "ran").RequireIdempotency(policy));
        await using var current = await TestApp.StartAsync(app => app.MapPost("/", (Request body) => "ran").RequireIdempotency(policy));

        await previous.Http.PostJsonAsync("", json).ReadTextAsync();
        await current.Http.PostJsonAsync("", json).ReadTextAsync();
        using var retry = await current.Http.PostJsonAsync("", json);

        current.Locks.Acquired.First().ShouldBe(previous.Locks.Acquired.Single());
        retry.IsReplay().ShouldBeTrue();
        current.Logs.FromLibrary(LogLevel.Warning).ShouldNotContain(line => line.Text.Contains(key, StringComparison.Ordinal));
    }

    /// <summary>Starts an application in which the routes <c>minimal</c> and <c>controller</c> receive the body.</summary>
    internal static Task<TestApp> StartAsync<TBody>(string template) => TestApp.StartAsync(
        app =>
        {
            app.MapPost("minimal", (TBody body) => "ran").RequireLock(template);
            app.MapControllers().RequireLock(template);
        },
        services: services => OneController.Add<BodyController<TBody>>(services));

    public sealed class BodyController<TBody> : ControllerBase
    {
        [HttpPost("controller")]
        public IActionResult Post([FromBody] TBody body) => Ok("ran");
    }

    public sealed record Deposit(Guid Account, int Credit);

    public sealed record Withdrawal(Guid Account, int Debit);

    public sealed record Transfer(string Account, string Target);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    public union Operation(Deposit, Withdrawal);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    public union Mixed(Deposit, Transfer);

    public union AccountOrName(Deposit, string);

    public union OneOrMany(int, int[]);

    public union ObjectOrList(Deposit, List<Deposit>);

    public union Hidden(Deposit, JsonElement);

    [JsonNumberHandling(JsonNumberHandling.Strict)]
    public union Id(int, Guid)
    {
        public static bool TryParse(string text, out Id id)
        {
            id = int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : Guid.Parse(text);
            return true;
        }
    }

    [JsonConverter(typeof(FormattedConverter))]
    public union Formatted(int, bool)
    {
        public override readonly string ToString() => $"n{Value}";
    }

    public sealed class Request
    {
        public Operation Operation { get; init; }

        public List<Operation> Operations { get; init; } = [];

        public Dictionary<string, Operation> ByName { get; init; } = [];

        public AccountOrName AccountOrName { get; init; }

        public Id Id { get; init; }

        public Id? OptionalId { get; init; }

        public List<Id> Ids { get; init; } = [];

        [JsonConverter(typeof(IdConverter))]
        public Id Converted { get; init; }

        public Formatted Formatted { get; init; }

        public IEnumerable<Id> Accounts => Operations.Select(operation => operation switch
        {
            Deposit deposit => new Id(deposit.Account),
            Withdrawal withdrawal => new Id(withdrawal.Account),
        });
    }

    public sealed record InvalidRequest(
        Operation Operation, Operation[] Operations, Mixed Mixed, OneOrMany OneOrMany, ObjectOrList ObjectOrList, AccountOrName AccountOrName, Hidden Hidden);

    private sealed class IdConverter : JsonConverter<Id>
    {
        public override Id Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Id.TryParse(reader.GetString()!, out var id) ? id : default;

        public override void Write(Utf8JsonWriter writer, Id value, JsonSerializerOptions options) => throw new NotSupportedException();
    }

    private sealed class FormattedConverter : JsonConverter<Formatted>
    {
        public override Formatted Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            int.Parse(reader.GetString().AsSpan(1), CultureInfo.InvariantCulture);

        public override void Write(Utf8JsonWriter writer, Formatted value, JsonSerializerOptions options) => throw new NotSupportedException();
    }
}
