using System.Globalization;
using System.Net;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Verifies the exact lock names, which must match across processes and between endpoints and messages.</summary>
[Tier.Unit]
public sealed class SpellingTests
{
    private const string Id = "5f0c1a52-3f0e-4f6b-9d8e-0a4b3a3a7c11";

    [Theory]
    [InlineData("range(1,9)", "07", "7")]
    [InlineData("decimal", "1.50", "1.5")]
    [InlineData("double", "1.50", "1.5")]
    [InlineData("guid", "5F0C1A523F0E4F6B9D8E0A4B3A3A7C11", Id)]
    [InlineData("bool", "True", "true")]
    [InlineData("alpha", "True", "True")]
    public async Task Route_constraint_determines_the_name_if_the_handler_has_no_parameter(string constraint, string value, string expectedName)
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost($"{{id:{constraint}}}", (ILockLease lease) => lease.Name.Value).RequireLock("{id}"));

        using var response = await app.Http.PostAsync(value, content: null);

        (await response.Content.ReadAsStringAsync()).ShouldBe(expectedName);
    }

    [Theory]
    [InlineData("int/7", "7")]
    [InlineData("int/07", "7")]
    [InlineData("text/07", "07")]
    [InlineData("constraint/07", "7")]
    [InlineData("guid/5F0C1A523F0E4F6B9D8E0A4B3A3A7C11", Id)]
    [InlineData($"guid/%7B{Id}%7D", Id)]
    [InlineData("decimal/1.50", "1.5")]
    [InlineData("decimal64/1.50", "1.5")]
    [InlineData("bool/True", "true")]
    [InlineData("enum/1", "Monday")]
    [InlineData("instant/2030-01-02T04:00+01:00", "2030-01-02T03%3A00%3A00.0000000Z")]
    [InlineData("masked/ann@example.com", "ann@example.com")]
    [InlineData("wrapped/07", "7")]
    [InlineData("uri/HTTP:%5C%5CA.example", "http%3A%2F%2Fa.example%2F")]
    public async Task Request_acquires_only_the_canonical_name(string path, string expectedLock)
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            var locked = app.MapGroup("").RequireLock("{id}");
            locked.MapPost("int/{id}", (int id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("text/{id:int}", (string id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("constraint/{id:int}", (ILockLease lease) => lease.Name.Value);
            locked.MapPost("guid/{id}", (Guid id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("decimal/{id}", (decimal id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("decimal64/{id}", (Decimal64 id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("bool/{id}", (bool id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("enum/{id}", (DayOfWeek id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("instant/{id}", (DateTimeOffset id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("wrapped/{id}", (Wrapped id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("uri/{id}", (Uri id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("masked/{id}", (Masked id, ILockLease lease) => lease.Name.Value);
        });

        using var response = await app.Http.PostAsync(path, content: null);

        (await response.Content.ReadAsStringAsync()).ShouldBe(expectedLock);
        app.Locks.Acquired.ShouldBe([expectedLock]);
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    [Fact]
    public async Task Spellings_of_an_ID_that_formats_itself_with_braces_exclude_each_other()
    {
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var finish = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("{id}", [Locked("order:{id}")] (BracedId id) => entered.TrySetResult() ? finish.Task : Task.CompletedTask));
        var first = app.Http.PostAsync(Id, content: null).GetStatusAsync();
        await entered.Task.WithTestTimeout();

        var second = await app.Http.PostAsync(Id.ToUpperInvariant(), content: null).GetStatusAsync();
        finish.SetResult();

        second.ShouldBe(409);
        (await first).ShouldBe(200);
    }

    [Fact]
    public async Task MVC_checkbox_with_a_hidden_field_acquires_one_lock()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapControllers(), services: services => OneController.Add<SpelledController<bool>>(services.AddSingleton<SeenValue>()));

        // MVC renders a checkbox together with a hidden field of the same name, so a selected checkbox sends both values.
        await app.Http.PostAsync("controller/form", new FormUrlEncodedContent([new("value", "true"), new("value", "false")]));

        app.Locks.Acquired.ShouldBe(["v:true"]);
        app.Services.GetRequiredService<SeenValue>().Value.ShouldBe(true);
    }

    [Fact]
    public async Task Lock_name_uses_the_converter_and_JSON_name_of_a_property()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", [Locked("{body:stay.on}", "{body:rooms.single}")] (Booking booking) => { }));

        (await app.Http.PostJsonAsync("", """{"stay":{"on":"01/02/2030"},"rooms":{"single":"02"}}""")).EnsureSuccessStatusCode();

        app.Locks.Acquired.ShouldBe(["2030-02-01", "2"]);
    }

    // The request culture has a decimal comma and groups digits with a period. MVC parses a field that __Invariant lists with the invariant culture.
    [Theory]
    [InlineData("value=1,50", "v:1.5")]
    [InlineData("value=1.50&__Invariant=value", "v:1.5")]
    [InlineData("value=1.500", "v:1500")]
    public async Task MVC_form_value_is_parsed_with_the_request_culture(string form, string expectedLock)
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.Use((context, next) =>
                {
                    CultureInfo.CurrentCulture = new CultureInfo("") { NumberFormat = { NumberDecimalSeparator = ",", NumberGroupSeparator = "." } };
                    return next(context);
                });
                app.MapControllers();
            },
            services => OneController.Add<SpelledController<decimal>>(services.AddRedisLocksWithTestProvider().AddSingleton<SeenValue>()));

        await app.Http.PostAsync("controller/form", new StringContent(form, encoding: null, "application/x-www-form-urlencoded"));

        app.Locks.Acquired.First().ShouldBe(expectedLock);
        app.Services.GetRequiredService<SeenValue>().Value.ShouldBe(decimal.Parse(expectedLock["v:".Length..], CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task Unparsable_value_receives_the_model_binding_error()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("{id}", [Locked("{id}")] (int id) => id));

        using var response = await app.Http.PostAsync("seven", content: null);

        response.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await response.Content.ReadAsStringAsync()).ShouldBe("");
    }

    [Fact]
    public async Task Startup_warning_lists_the_placeholders_with_unknown_types()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            app.MapPost("by-hand/{id}", [Locked("{id}:{claim:sub}")] (HttpContext context) => { });
            app.MapPost("element", [Locked("{body:id|hash}")] (JsonElement body) => { });
            app.MapPost("record/{id}", [Locked("{id}")] (WithoutText id) => { });
            app.MapPost("text", [Locked("{header:Tenant|trim}")] () => { });
        });

        var (id, text) = app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem();
        id.ShouldBe(LogEventIds.UnknownPlaceholderTypes);
        text.ShouldContain(": {id} of by-hand/{id}, {body:id|hash} of element, {id} of record/{id}. ");
    }

    public sealed record Masked(string Address)
    {
        public static bool TryParse(string text, out Masked masked)
        {
            masked = new Masked(text);
            return true;
        }

        public override string ToString() => $"{Address[0]}***";
    }

    public sealed record Wrapped(int Value)
    {
        public static bool TryParse(string text, out Wrapped value)
        {
            value = new Wrapped(int.Parse(text, CultureInfo.InvariantCulture));
            return true;
        }
    }

    public sealed record WithoutText(string Value, int Length)
    {
        public static bool TryParse(string text, out WithoutText value)
        {
            value = new WithoutText(text, text.Length);
            return true;
        }
    }

    public sealed record Booking(Stay Stay, Dictionary<string, int> Rooms);

    public sealed record Stay([property: JsonPropertyName("on"), JsonConverter(typeof(DayFirstConverter))] DateOnly? Day);

    private sealed class DayFirstConverter : JsonConverter<DateOnly>
    {
        public override DateOnly Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            DateOnly.ParseExact(reader.GetString()!, "dd/MM/yyyy", CultureInfo.InvariantCulture);

        public override void Write(Utf8JsonWriter writer, DateOnly value, JsonSerializerOptions options) => throw new NotSupportedException();
    }

    private readonly record struct BracedId(Guid Value)
    {
        public static bool TryParse(string text, out BracedId id)
        {
            var isValid = Guid.TryParse(text, out var value);
            id = new BracedId(value);
            return isValid;
        }

        public override string ToString() => Value.ToString("B");
    }
}
