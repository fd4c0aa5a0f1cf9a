using System.Net;
using System.Text;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Values;

/// <summary>Tests the error responses for invalid value requests.</summary>
[Tier.Unit]
public sealed class ValueBadInputTests
{
    [Fact]
    public async Task Write_without_a_precondition_returns_428()
    {
        await using var service = await TestService.StartAsync();

        foreach (var response in new[] { await service.Http.PutAsync("/v1/kv/a", 1), await service.Http.DeleteAsync("/v1/kv/a") })
        {
            response.Status.ShouldBe(HttpStatusCode.PreconditionRequired);
            response.Problem.ShouldBe("precondition-required");
            response["detail"].ShouldContain("If-Match");
        }
    }

    [Theory]
    [InlineData("If-Match", "1")]
    [InlineData("If-Match", "\"1\", \"2\"")]
    [InlineData("If-Match", "")]
    [InlineData("If-None-Match", "\"1\"")]
    public async Task Invalid_precondition_header_is_rejected(string name, string value)
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.PutAsync("/v1/kv/a", 1, (name, value));

        response.Status.ShouldBeOneOf(HttpStatusCode.BadRequest, value.Length == 0 ? HttpStatusCode.PreconditionRequired : HttpStatusCode.BadRequest);
        (await service.Http.GetAsync("/v1/kv/a")).Status.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Request_with_both_If_Match_and_If_None_Match_returns_400()
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.PutAsync("/v1/kv/a", 1, ("If-Match", "*"), ("If-None-Match", "*"));

        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response["detail"].ShouldContain("not both");
    }

    [Theory]
    [InlineData("", "The body must be JSON")]
    [InlineData("{", "The value is not valid JSON: ")]
    [InlineData("""{"a":1,"a":2}""", "without duplicate fields")]
    [InlineData("\"\\ud800\"", "half of a surrogate pair")]
    [InlineData("""{"\udc00":1}""", "half of a surrogate pair")]
    public async Task Invalid_JSON_value_returns_400(string body, string expected)
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.PutAsync("/v1/kv/a", new StringContent(body, Encoding.UTF8, "application/json"), ("If-None-Match", "*"));

        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response["detail"].ShouldContain(expected);
    }

    [Fact]
    public async Task Value_that_is_not_UTF8_returns_400()
    {
        await using var service = await TestService.StartAsync();
        var body = new ByteArrayContent([(byte)'"', 0xC0, 0xAF, (byte)'"']);
        body.Headers.ContentType = new("application/json");

        (await service.Http.PutAsync("/v1/kv/a", body, ("If-None-Match", "*"))).Status.ShouldBe(HttpStatusCode.BadRequest);
    }

    [Theory]
    [InlineData(64, HttpStatusCode.Created)]
    [InlineData(65, HttpStatusCode.BadRequest)]
    public async Task Value_is_limited_to_64_nesting_levels(int levels, HttpStatusCode expected)
    {
        await using var service = await TestService.StartAsync();
        var body = new string('[', levels) + new string(']', levels);

        (await service.Http.PutAsync("/v1/kv/a", new StringContent(body, Encoding.UTF8, "application/json"), ("If-None-Match", "*"))).Status.ShouldBe(expected);
    }

    [Theory]
    [InlineData(1024 * 1024, HttpStatusCode.Created)]
    [InlineData((1024 * 1024) + 1, HttpStatusCode.RequestEntityTooLarge)]
    public async Task Value_is_limited_to_1_MB(int bytes, HttpStatusCode expected)
    {
        await using var service = await TestService.StartAsync();
        var body = $"\"{new string('a', bytes - 2)}\"";

        var content = new StringContent(body, Encoding.UTF8, "application/json");
        (await service.Http.PutAsync("/v1/kv/a", content, ("If-None-Match", "*"), ("Expect", "100-continue"))).Status.ShouldBe(expected);
    }

    [Fact]
    public async Task Unsupported_content_type_and_invalid_key_are_rejected()
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.PutAsync("/v1/kv/a", new StringContent("1", Encoding.UTF8, "text/plain"), ("If-None-Match", "*"))).Status
            .ShouldBe(HttpStatusCode.UnsupportedMediaType);
        var withoutKey = await service.Http.PutAsync("/v1/kv/", 1, ("If-None-Match", "*"));
        withoutKey.Status.ShouldBe(HttpStatusCode.BadRequest);
        withoutKey["detail"].ShouldContain("The path does not end with a valid key");
        (await service.Http.GetAsync($"/v1/kv/{new string('a', 1025)}"))["detail"].ShouldContain("1,024");
        (await service.Http.DeleteAsync("/v1/kv", ("If-Match", "*"))).Status.ShouldBeOneOf(HttpStatusCode.BadRequest, HttpStatusCode.MethodNotAllowed);
    }
}
