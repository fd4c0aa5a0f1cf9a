using System.Net;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Pages;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Two requests exclude each other if, and only if, ASP.NET Core gives their handlers equal values.</summary>
[Tier.System, CpuIntensive]
public sealed partial class SpellingPropertyTests
{
    private const int Seed = 56;
    private const int SpellingsPerEndpoint = 12;

    private static readonly string[] Sources = ["route", "query", "header", "form", "body"];

    public static TheoryData<string> Types => [.. Spellings.ByType.Keys];

    [Theory]
    [MemberData(nameof(Types))]
    public async Task Requests_conflict_only_if_their_bound_values_are_equal(string type)
    {
        await using var app = await StartForPropertyAsync(type);
        var random = new Random(Seed);
        (string Kind, string Source)[] endpoints =
        [
            .. Sources.Select(source => ("minimal", source)),
            .. Sources.Select(source => ("controller", source)),
            ("page", "route"), ("page", "query"), ("page", "form"),
        ];
        var seen = app.Services.GetRequiredService<SeenValue>();

        // All endpoints produce the same lock names, so the two requests of a pair can go to different endpoints.
        List<(TestRequest Request, object Value)> validRequests = [];
        foreach (var (kind, source) in endpoints.SelectMany(endpoint => Enumerable.Repeat(endpoint, SpellingsPerEndpoint)))
        {
            var request = new TestRequest(kind, source, type, Spellings.ByType[type](random));
            seen.Value = null;
            var uncontendedStatus = await request.SendAsync(app.Http);
            if (uncontendedStatus is HttpStatusCode.OK && seen.Value is { } value)
                validRequests.Add((request, value));
        }

        var expectedStatuses = new HashSet<HttpStatusCode>();

        // Pair each request with an equal one and a random one. The second request is sent while the handler of the first is running.
        foreach (var (first, value) in validRequests)
        {
            var withEqualValue = validRequests.FindAll(other => other.Value.Equals(value));
            var equalRequest = withEqualValue[random.Next(withEqualValue.Count)];
            var randomRequest = validRequests[random.Next(validRequests.Count)];
            foreach (var (second, otherValue) in new[] { equalRequest, randomRequest })
            {
                HttpStatusCode? status = null;
                seen.DuringHandler = async () => status = await second.SendAsync(app.Http);
                await first.SendAsync(app.Http);

                var expectedStatus = value.Equals(otherValue) ? HttpStatusCode.Conflict : HttpStatusCode.OK;
                status.ShouldBe(expectedStatus, $"{first} and {second}, with seed {Seed}");
                expectedStatuses.Add(expectedStatus);
            }
        }

        // Verify that the random data covers both outcomes and every endpoint.
        expectedStatuses.Count.ShouldBe(2, "The pairs must include both equal and different values.");
        validRequests.Select(entry => (entry.Request.Kind, entry.Request.Source)).Distinct().ShouldBe(endpoints);
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    /// <summary>Starts an application whose handlers bind the type of the specified <see cref="AllTypes"/> property.</summary>
    private static Task<TestApp> StartForPropertyAsync(string propertyName)
    {
        var start = typeof(SpellingPropertyTests).GetMethod(nameof(StartAsync), BindingFlags.NonPublic | BindingFlags.Static)!;
        var valueType = typeof(AllTypes).GetProperty(propertyName)!.PropertyType;
        return (Task<TestApp>)start.MakeGenericMethod(valueType).Invoke(obj: null, [propertyName])!;
    }

    private static Task<TestApp> StartAsync<T>(string type) => TestApp.StartAsync(
        app =>
        {
            SpelledController<T>.MapMinimal(app);
            app.MapControllers();
            app.MapRazorPages()
                .ForRoute($"/page/route/{{{type}}}").RequireLock($"v:{{{type}}}")
                .ForRoute("/page/query").RequireLock($"v:{{query:{type}}}")
                .ForRoute("/page/form", "/spelled").RequireLock($"v:{{form:Input.{type}}}");
        },
        services: services =>
        {
            services.AddSingleton<SeenValue>().ConfigureHttpJsonOptions(options => AddConverters(options.SerializerOptions));
            OnlyPages.Add("/Spelled")(services);
            foreach (var route in new[] { $"route/{{{type}}}", "query", "form" })
                services.AddRazorPages(pages => pages.Conventions.AddPageRoute("/Spelled", $"page/{route}"));
            services.AddControllers().AddJsonOptions(options => AddConverters(options.JsonSerializerOptions)).ConfigureApplicationPartManager(parts =>
            {
                parts.FeatureProviders.Remove(parts.FeatureProviders.OfType<ControllerFeatureProvider>().Single());
                parts.FeatureProviders.Add(new OneController(typeof(SpelledController<T>)));
            });
        });

    private static void AddConverters(JsonSerializerOptions json)
    {
        json.Converters.Add(new JsonStringEnumConverter());
        json.Converters.Add(new OrderIdConverter());
    }

    [GeneratedRegex(@"^(true|false|-?(0|[1-9]\d*)(\.\d+)?(e-\d)?)$")]
    private static partial Regex JsonLiteralRegex();

    private sealed record TestRequest(string Kind, string Source, string Type, string Text)
    {
        public async Task<HttpStatusCode> SendAsync(HttpClient http)
        {
            var path = $"{Kind}/{Source}";
            var escaped = Uri.EscapeDataString(Text);
            using var request = new HttpRequestMessage(HttpMethod.Post, Source switch
            {
                "route" => $"{path}/{escaped}",
                "query" => $"{path}?{(Kind is "page" ? Type : "q")}={escaped}",
                _ => path,
            });
            request.Headers.Add("X-Value", Text);
            var isJsonLiteral = Type is not nameof(AllTypes.Text) && JsonLiteralRegex().IsMatch(Text);
            var json = isJsonLiteral ? Text : JsonSerializer.Serialize(Text);
            request.Content = Source switch
            {
                "form" => new FormUrlEncodedContent([new(Kind is "page" ? $"Input.{Type}" : "value", Text)]),
                "body" => new StringContent($$"""{"value":{{json}}}""", encoding: null, "application/json"),
                _ => null,
            };
            using var response = await http.SendAsync(request);
            return response.StatusCode;
        }
    }

    private sealed class OrderIdConverter : JsonConverter<OrderId>
    {
        public override OrderId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            if (reader.TokenType is JsonTokenType.Number)
                return new OrderId(reader.GetInt32());
            return OrderId.TryParse(reader.GetString(), out var id) ? id : throw new JsonException();
        }

        public override void Write(Utf8JsonWriter writer, OrderId value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Value);
    }
}
