using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Formatters;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Verifies that the lock name follows custom binders, converters, and alternative value sources, or that startup logs a warning.</summary>
[Tier.Unit]
public sealed class BinderTests
{
    // The first expected lock contains the value that the handler receives. A second one contains the value that the placeholder refers to.
    [Theory]
    [InlineData("controller/route/8", "value=07", "v:7", "v:8")] // MVC prefers the form to the route.
    [InlineData("controller/route/8", "other=7", "v:8")] // An unrelated form field has no effect.
    [InlineData("controller/route/8?value=7", "", "v:8")] // MVC prefers the route to the query.
    [InlineData("controller/form", "value=8&model.value=7", "v:7", "v:8")] // MVC prefers the key that has the parameter name as its prefix.
    [InlineData("minimal/8?value=7", "", "v:7", "v:8")] // The handler binds the query, but the placeholder refers to the route.
    public async Task Bound_value_is_locked_in_addition_to_the_placeholder_value_when_they_differ(string path, string form, params string[] expectedLocks)
    {
        await using var app = await StartAsync<int>(map: app =>
            app.MapPost("minimal/{value}", [Locked("v:{value}")] ([FromQuery] int value, SeenValue seen) => seen.RecordAsync(value)));

        await app.Http.PostAsync(path, new StringContent(form, null, "application/x-www-form-urlencoded"));

        var lockOfBoundValue = $"v:{app.Services.GetRequiredService<SeenValue>().Value}";
        app.Locks.Acquired.ShouldBe(expectedLocks);
        lockOfBoundValue.ShouldBe(expectedLocks[0]);
    }

    [Fact]
    public async Task Model_property_with_the_same_name_as_a_parameter_is_not_locked()
    {
        await using var app = await TestApp.StartAsync(app => app.MapControllers(), services: services => OneController.Add<LinesController>(services));

        await app.Http.PostAsync("orders/7/lines", new FormUrlEncodedContent([new("Id", "5")]));

        app.Locks.Acquired.ShouldBe(["order:7"]);
    }

    [Fact]
    public async Task Upload_is_not_buffered_for_a_route_placeholder()
    {
        var wasBuffered = true;
        await using var app = await StartAsync<int>(map: app => app.UseLocking().Use((context, next) =>
        {
            wasBuffered = context.Request.Body.CanSeek;
            return next(context);
        }));

        await app.Http.PostAsync("controller/route/8", new MultipartFormDataContent { { new StringContent("text"), "file", "a.txt" } });

        wasBuffered.ShouldBeFalse();
        app.Locks.Acquired.ShouldBe(["v:8"]);
    }

    [Fact]
    public async Task Value_from_a_custom_JSON_string_converter_is_locked()
    {
        await using var app = await StartAsync<string>(mvc => mvc.AddJsonOptions(json => json.JsonSerializerOptions.Converters.Add(new TrimmingConverter())));

        await app.Http.PostJsonAsync("controller/body", """{"value":" a"}""");

        app.Locks.Acquired.ShouldBe(["v:a"]);
    }

    [Fact]
    public async Task Value_from_a_custom_model_binder_is_locked()
    {
        await using var app = await StartAsync<decimal>(mvc => mvc.AddMvcOptions(options => options.ModelBinderProviders.Insert(0, new CentsBinder())));

        await app.Http.PostAsync("controller/form", new FormUrlEncodedContent([new("value", "150")]));

        // The result of a custom binder can't be predicted, so the raw value is locked before model binding, and the bound value afterward.
        app.Locks.Acquired.ShouldBe(["v:150", "v:1.5"]);
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    [Fact]
    public async Task Value_from_a_custom_input_formatter_is_locked()
    {
        await using var app = await StartAsync<DayOfWeek>(mvc => mvc.AddMvcOptions(options =>
        {
            options.InputFormatters.RemoveType<SystemTextJsonInputFormatter>();
            options.InputFormatters.Add(new AlwaysSundayFormatter());
        }));

        await app.Http.PostJsonAsync("controller/body", """{"value":"sun"}""");

        // The result of a custom formatter can't be predicted, so the raw value is locked before model binding, and the bound value afterward.
        app.Locks.Acquired.ShouldBe(["v:sun", "v:Sunday"]);
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    [Fact]
    public async Task Startup_warns_about_a_value_that_the_handler_reads_from_the_request()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/{id}", [Locked("{id}", "{query:mail|lower}")] (HttpRequest request) => { }));

        app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Text.ShouldContain(": {id} of /{id}. Add the value to the handler's parameters");
        app.Logs.FromLibrary(LogLevel.Information)
            .ShouldContain(line => line.Id == LogEventIds.UncheckedPlaceholders && line.Text.Contains(": {query:mail|lower} of /{id}. "));
    }

    [Fact]
    public async Task Startup_warns_about_a_property_that_the_body_model_lacks()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/", (NewUser user) => { })
                .RequireLock(new LockedAttribute("{body:userName|lower}", "{body:user_name|lower}") { WhenValueIsMissing = WhenValueIsMissing.Reject }),
            services: services => services.ConfigureHttpJsonOptions(json => json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower));

        app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Text.ShouldContain("no such property: {body:userName|lower} of /. ");
    }

    private static Task<TestApp> StartAsync<T>(Action<IMvcBuilder>? configure = null, Action<WebApplication>? map = null) => TestApp.StartAsync(
        app =>
        {
            map?.Invoke(app);
            app.MapControllers();
        },
        services: services =>
        {
            var mvc = OneController.Add<SpelledController<T>>(services.AddSingleton<SeenValue>());
            configure?.Invoke(mvc);
        });

    public sealed record NewUser(string UserName);

    public sealed record Line(int Id);

    public sealed class LinesController : ControllerBase
    {
        [HttpPost("orders/{id}/lines"), Locked("order:{id}")]
        public IActionResult Add(Line line, [FromRoute] string id) => Ok($"{line} of {id}");
    }

    private sealed class TrimmingConverter : JsonConverter<string>
    {
        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString()!.Trim();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(value);
    }

    private sealed class CentsBinder : IModelBinderProvider, IModelBinder
    {
        public IModelBinder? GetBinder(ModelBinderProviderContext context) => context.Metadata.ModelType == typeof(decimal) ? this : null;

        public Task BindModelAsync(ModelBindingContext bindingContext)
        {
            var cents = bindingContext.ValueProvider.GetValue(bindingContext.ModelName).FirstValue!;
            bindingContext.Result = ModelBindingResult.Success(decimal.Parse(cents, CultureInfo.InvariantCulture) / 100);
            return Task.CompletedTask;
        }
    }

    private sealed class AlwaysSundayFormatter : IInputFormatter
    {
        public bool CanRead(InputFormatterContext context) => true;

        public Task<InputFormatterResult> ReadAsync(InputFormatterContext context) =>
            InputFormatterResult.SuccessAsync(new Holder<DayOfWeek>(DayOfWeek.Sunday));
    }
}
