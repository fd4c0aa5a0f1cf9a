using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Endpoints;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.ApiDescriptions;

/// <summary>Tests the document that Microsoft.AspNetCore.OpenApi generates for locked and idempotent endpoints.</summary>
[Tier.Unit]
public sealed class OpenApiTests
{
    [Theory]
    [InlineData("/locked", "post", new[] { "200", "400", "409", "503" })]
    [InlineData("/convention", "post", new[] { "200", "400", "409", "503" })]
    [InlineData("/disabled", "post", new[] { "200" })]
    [InlineData("/free", "post", new[] { "200" })]
    [InlineData("/idempotent", "post", new[] { "200", "400", "409", "410", "413", "422", "503" })]
    [InlineData("/shelves/{id}", "get", new[] { "200", "400", "409", "503" })]
    [InlineData("/shelves/{id}/free", "get", new[] { "200" })]
    public async Task OpenAPI_document_lists_the_error_responses_of_protected_endpoints(string path, string method, string[] statusCodes)
    {
        var responses = await GetResponsesAsync(path, method);

        responses.EnumerateObject().Select(response => response.Name).ShouldBe(statusCodes, ignoreOrder: true);
        foreach (var response in responses.EnumerateObject().Where(response => response.Name != "200"))
        {
            response.Value.GetProperty("content").GetProperty("application/problem+json").GetProperty("schema").GetProperty("$ref").GetString()
                .ShouldBe("#/components/schemas/ProblemDetails");
            response.Value.GetProperty("description").GetString().ShouldNotBeNullOrEmpty();
        }
    }

    [Fact]
    public async Task OpenAPI_response_that_the_endpoint_declares_is_not_replaced()
    {
        var conflict = (await GetResponsesAsync("/own", "post")).GetProperty("409");

        conflict.GetProperty("content").EnumerateObject().Select(content => content.Name).ShouldBe(["application/json"]);
    }

    [Fact]
    public async Task OpenAPI_document_lists_the_key_header_of_an_idempotent_endpoint()
    {
        var header = (await GetOperationAsync("/idempotent", "post")).GetProperty("parameters").EnumerateArray().ShouldHaveSingleItem();

        header.GetProperty("name").GetString().ShouldBe("Idempotency-Key");
        header.GetProperty("in").GetString().ShouldBe("header");
        header.GetProperty("required").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task OpenAPI_document_lists_the_error_responses_if_the_JSON_options_lack_ProblemDetails()
    {
        await using var app = await TestApp.StartAsync(
            app =>
            {
                app.MapOpenApi();
                app.MapPost("/", () => "").RequireIdempotency(new IdempotentAttribute { RequireKey = true });
            },
            services: services => services.AddOpenApi().ConfigureHttpJsonOptions(json => json.SerializerOptions.TypeInfoResolver = new WithoutProblems()));

        using var document = JsonDocument.Parse(await app.Http.GetStringAsync("openapi/v1.json"));

        var responses = document.RootElement.GetProperty("paths").GetProperty("/").GetProperty("post").GetProperty("responses");
        responses.EnumerateObject().Select(response => response.Name).ShouldContain("409");
    }

    private static async Task<JsonElement> GetResponsesAsync(string path, string method) => (await GetOperationAsync(path, method)).GetProperty("responses");

    private static async Task<JsonElement> GetOperationAsync(string path, string method)
    {
        await using var app = await TestApp.StartAsync(
            app =>
            {
                app.MapOpenApi();
                app.MapPost("/locked", [Locked("a")] () => "");
                app.MapPost("/convention", () => "").RequireLock("a");
                app.MapPost("/disabled", [Locked("a")] () => "").DisableLocking();
                app.MapPost("/free", () => "");
                app.MapPost("/idempotent", () => "").RequireIdempotency(new IdempotentAttribute { RequireKey = true });
                app.MapPost("/own", () => "").RequireLock("a").Produces<string>(StatusCodes.Status409Conflict, "application/json");
                app.MapControllers();
            },
            services: services =>
            {
                services.AddOpenApi();
                services.AddControllers().AddApplicationPart(typeof(ControllerTests).Assembly);
            });
        var document = await app.Http.GetFromJsonAsync<JsonElement>("openapi/v1.json");
        return document.GetProperty("paths").GetProperty(path).GetProperty(method);
    }

    /// <summary>Simulates a source-generated context.</summary>
    private sealed class WithoutProblems : IJsonTypeInfoResolver
    {
        private readonly DefaultJsonTypeInfoResolver _inner = new();

        public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options) =>
            type == typeof(ProblemDetails) ? null : _inner.GetTypeInfo(type, options);
    }
}
