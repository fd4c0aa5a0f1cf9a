using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Transactions;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Verifies the exact lock names, which must match across processes and between endpoints and messages.</summary>
[Tier.Unit]
public sealed class SpellingTests
{
    private const string Id = "5f0c1a52-3f0e-4f6b-9d8e-0a4b3a3a7c11";

    [Theory]
    [InlineData("int/7", "7")]
    [InlineData("int/07", "7", "07")]
    [InlineData("text/07", "07")]
    [InlineData("constraint/07", "7", "07")]
    [InlineData("guid/5F0C1A523F0E4F6B9D8E0A4B3A3A7C11", Id, "5F0C1A523F0E4F6B9D8E0A4B3A3A7C11")]
    [InlineData($"guid/%7B{Id}%7D", Id)]
    [InlineData("decimal/1.50", "1.5", "1.50")]
    [InlineData("bool/True", "true", "True")]
    [InlineData("enum/1", "Monday", "1")]
    [InlineData("instant/2030-01-02T04:00+01:00", "2030-01-02T03%3A00%3A00.0000000Z", "2030-01-02T04%3A00+01%3A00")]
    [InlineData("masked/ann@example.com", "ann@example.com")]
    [InlineData("wrapped/07", "7", "07")]
    [InlineData("uri/HTTP:%5C%5CA.example", "http%3A%2F%2Fa.example%2F", "HTTP%3A\\\\A.example")]
    public async Task A_request_takes_the_name_of_its_value_and_the_one_that_earlier_releases_take(string path, params string[] names)
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            var locked = app.MapGroup("").RequireLock("{id}");
            locked.MapPost("int/{id}", (int id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("text/{id:int}", (string id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("constraint/{id:int}", (ILockLease lease) => lease.Name.Value);
            locked.MapPost("guid/{id}", (Guid id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("decimal/{id}", (decimal id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("bool/{id}", (bool id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("enum/{id}", (DayOfWeek id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("instant/{id}", (DateTimeOffset id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("wrapped/{id}", (Wrapped id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("uri/{id}", (Uri id, ILockLease lease) => lease.Name.Value);
            locked.MapPost("masked/{id}", (Masked id, ILockLease lease) => lease.Name.Value);
        });

        using var response = await app.Http.PostAsync(path, null);

        (await response.Content.ReadAsStringAsync()).ShouldBe(names[0]);
        app.Locks.Granted.ShouldBe(names);
        app.Logs.Ours(LogLevel.Warning).ShouldBeEmpty();
    }

    [Fact]
    public async Task The_handler_gets_the_lease_of_one_lock_and_its_transaction_is_guarded_by_both()
    {
        await using var app = await FencedApp.StartAsync(
            app => app.MapPost("{id}", [Locked("{id}"), Fenced] (int id, ILockLeaseAccessor held) => held.Lease!.Parts.Count));

        (await (await app.Http.PostAsync("07", null)).Content.ReadAsStringAsync()).ShouldBe("0");
        app.Database().Steps.ShouldBe("begin, guard 7+07, commit");
    }

    [Fact]
    public async Task A_checkbox_of_MVC_has_one_value()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapControllers(), services: services => OneController.Add<SpelledController<bool>>(services.AddSingleton<SeenValue>()));

        await app.Http.PostAsync("controller/form", new FormUrlEncodedContent([new("value", "true"), new("value", "false")]));

        (app.Locks.Granted.Single(), app.Services.GetRequiredService<SeenValue>().Value).ShouldBe(("v:true", true));
    }

    [Fact]
    public async Task The_converter_and_the_name_of_a_JSON_property_count()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", [Locked("{body:stay.on}", "{body:rooms.single}")] (Booking booking) => { }));

        (await app.Http.PostJsonAsync("", """{"stay":{"on":"01/02/2030"},"rooms":{"single":"02"}}""")).EnsureSuccessStatusCode();

        app.Locks.Granted.ShouldBe(["2030-02-01", "2", "01%2F02%2F2030", "02"]);
    }

    [Theory]
    [InlineData("value=1,50", "v:1.5")]
    [InlineData("value=1.50&__Invariant=value", "v:1.5")]
    [InlineData("value=1.500", "v:1500")]
    public async Task A_form_of_MVC_is_read_in_the_culture_of_its_request(string form, string name)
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
            services => OneController.Add<SpelledController<decimal>>(services.AddEndpointLocking().AddSingleton<SeenValue>()));

        await app.Http.PostAsync("controller/form", new StringContent(form, null, "application/x-www-form-urlencoded"));

        app.Locks.Granted.First().ShouldBe(name);
        app.Services.GetRequiredService<SeenValue>().Value.ShouldBe(decimal.Parse(name[2..], CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task A_value_that_the_binder_refuses_gets_the_answer_of_the_binder()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("{id}", [Locked("{id}")] (int id) => id));

        using var response = await app.Http.PostAsync("seven", null);

        (response.StatusCode, await response.Content.ReadAsStringAsync()).ShouldBe((HttpStatusCode.BadRequest, ""));
    }

    [Fact]
    public async Task The_start_names_the_values_whose_type_it_cannot_know()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            app.MapPost("by-hand/{id}", [Locked("{id}:{claim:sub}")] (HttpContext context) => { });
            app.MapPost("element", [Locked("{body:id|hash}")] (JsonElement body) => { });
            app.MapPost("record/{id}", [Locked("{id}")] (WithoutText id) => { });
            app.MapPost("text", [Locked("{header:Tenant|trim}")] () => { });
        });

        var (id, text) = app.Logs.Ours(LogLevel.Warning).ShouldHaveSingleItem();
        id.ShouldBe(20);
        text.ShouldContain(": {id} of by-hand/{id}, {body:id|hash} of element, {id} of record/{id}. ");
    }

    public sealed record Masked(string Address)
    {
        public static bool TryParse(string text, out Masked masked) => (masked = new Masked(text)) is not null;

        public override string ToString() => $"{Address[0]}***";
    }

    public sealed record Wrapped(int Value)
    {
        public static bool TryParse(string text, out Wrapped value) => (value = new Wrapped(int.Parse(text, CultureInfo.InvariantCulture))) is not null;
    }

    public sealed record WithoutText(string Value, int Length)
    {
        public static bool TryParse(string text, out WithoutText value) => (value = new WithoutText(text, text.Length)) is not null;
    }

    public sealed record Booking(Stay Stay, Dictionary<string, int> Rooms);

    public sealed record Stay([property: JsonPropertyName("on"), JsonConverter(typeof(DayFirst))] DateOnly? Day);

    private sealed class DayFirst : JsonConverter<DateOnly>
    {
        public override DateOnly Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            DateOnly.ParseExact(reader.GetString()!, "dd/MM/yyyy", CultureInfo.InvariantCulture);

        public override void Write(Utf8JsonWriter writer, DateOnly value, JsonSerializerOptions options) => throw new NotSupportedException();
    }
}
