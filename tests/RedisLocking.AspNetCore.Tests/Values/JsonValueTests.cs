using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Verifies that the lock name uses the same JSON value that the handler receives, even for unusual bodies.</summary>
[Tier.Unit]
public sealed class JsonValueTests
{
    public static TheoryData<string> Bodies => new()
    {
        """{"user":{"email":"a"}}""",
        """{"User":{"EMAIL":"a"}}""",
        """{"user":{"email":"a","email":"b"}}""",
        """{"user":{"email":"a","Email":"b","EMAIL":"c"}}""",
        """{"user":{"email":"a"},"user":{"email":"b"}}""",
        """{"user":{"email":"a"},"USER":{"email":"b"}}""",
        """{"user":{"email":"a"},"user":{}}""",
        """{"user":{"email":"a"},"user":null}""",
        """{"user":null,"user":{"email":"a"}}""",
        """{"user":{"email":"a","email":null}}""",
        """{"\u0075ser":{"\u0065mail":"\u0061"}}""",
        """{"other":{"user":{"email":"z"}},"user":{"email":"a","more":{"email":"y"}},"email":"x"}""",
        """{"user":{"list":[{"email":"z"},[]],"email":"a"},"last":[1,{"user":2}]}""",
        """{"user.email":"z","user":{"email":"a"}}""",
        """{"user":{"email":"Ａ😀\t"}}""",
        "\uFEFF{\"user\":{\"email\":\"a\"}}",
        " \r\n\t{ \"user\" : { \"email\" : \"a\" } } \n",
    };

    [Theory]
    [MemberData(nameof(Bodies))]
    public async Task Lock_name_matches_the_JSON_value_that_a_minimal_API_receives(string body) =>
        await CompareAsync(body, app => app.MapPost("/", (Message? message) => Describe(message?.User?.Email)));

    [Theory]
    [MemberData(nameof(Bodies))]
    public async Task Lock_name_matches_the_bound_JSON_value_with_case_sensitive_names(string body) =>
        await CompareAsync(
            body,
            app => app.MapPost("/", (Message? message) => Describe(message?.User?.Email)),
            services => services.ConfigureHttpJsonOptions(json => json.SerializerOptions.PropertyNameCaseInsensitive = false));

    [Theory]
    [InlineData("5", "5")]
    [InlineData("5.0", "5")]
    [InlineData("5e0", "5")]
    [InlineData("0.5e1", "5")]
    [InlineData("-0", "0")]
    [InlineData("-0.0", "0")]
    [InlineData("1e30", "1E+30")]
    [InlineData("1000000000000000000000000000000", "1E+30")]
    [InlineData("123456789012345678901234567", "123456789012345678901234567")]
    [InlineData("0.1", "0.1")]
    [InlineData("1e999", "1e999")]
    [InlineData("true", "true")]
    [InlineData("false", "false")]
    [InlineData("\"05\"", "05")]
    public void JSON_scalar_is_read_as_its_canonical_text(string value, string text) => Read($$"""{"id":{{value}}}""").ShouldBe(text);

    [Fact]
    public void Trailing_commas_and_comments_are_accepted_only_if_the_serializer_options_allow_them()
    {
        const string Body = """{"id":1, /* or */ "id":2,}""";
        var lenient = new JsonSerializerOptions(JsonSerializerDefaults.Web) { AllowTrailingCommas = true, ReadCommentHandling = JsonCommentHandling.Skip };

        Read(Body, lenient).ShouldBe("2");
        Should.Throw<InvalidRequestException>(() => Read(Body)).StatusCode.ShouldBe(400);
    }

    [Fact]
    public void JSON_body_that_exceeds_MaxDepth_is_rejected()
    {
        var deep = $$"""{"deep":{{new string('[', 100)}}{{new string(']', 100)}},"id":1}""";

        Should.Throw<InvalidRequestException>(() => Read(deep));
        Read(deep, new JsonSerializerOptions(JsonSerializerDefaults.Web) { MaxDepth = 200 }).ShouldBe("1");
    }

    [Fact]
    public void JSON_body_with_invalid_UTF8_is_rejected()
    {
        byte[] body = [.. "{\"id\":\""u8, 0xC3, 0x28, .. "\"}"u8];

        Should.Throw<InvalidRequestException>(() => CreateJsonValue().Read(body));
    }

    private static string? Read(string body, JsonSerializerOptions? options = null) => CreateJsonValue(options).Read(Encoding.UTF8.GetBytes(body))?.Text;

    private static JsonValueReader CreateJsonValue(JsonSerializerOptions? options = null) =>
        new(LockTemplate.Parse("{body:id}").Placeholders[0], options ?? new JsonSerializerOptions(JsonSerializerDefaults.Web));

    private static string Describe(string? value) => value is null ? "nothing" : $"[{value}]";

    /// <summary>Asserts that the lock name has the value that the handler receives without a lock, or that the request is rejected if there's none.</summary>
    private static async Task CompareAsync(string body, Func<WebApplication, IEndpointConventionBuilder> map, Action<IServiceCollection>? services = null)
    {
        // Use the hash modifier, so that the value can contain any character.
        var locked = new LockedAttribute("{body:user.email|hash}") { WhenValueIsMissing = WhenValueIsMissing.Reject };
        await using var app = await TestApp.StartAsync(app => map(app).RequireLock(locked), services: services);
        await using var unlocked = await TestApp.StartAsync(app => map(app), services: services);
        using var bound = await unlocked.Http.PostJsonAsync("", body);
        var value = await bound.Content.ReadAsStringAsync();

        using var response = await app.Http.PostJsonAsync("", body);

        if (value == "nothing")
            ((int)response.StatusCode).ShouldBe(StatusCodes.Status400BadRequest);
        else
            app.Locks.Acquired.ShouldHaveSingleItem().ShouldBe(LockTemplate.Parse("{v|hash}").Format(value[1..^1]).Value);
    }

    private sealed record Message(Customer? User);

    private sealed class Customer
    {
        public string? Email { get; set; }
    }
}
