using System.CodeDom.Compiler;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RedisLocking.GeneratedEndpoints.Tests;

/// <summary>Compares source-generated minimal APIs with and without a lock, in the two cases in which an endpoint filter changes the response.</summary>
[Tier.Unit]
public sealed class GeneratedEndpointTests
{
    [Theory]
    [InlineData("/named/1", StatusCodes.Status200OK)]
    [InlineData("/named/1", StatusCodes.Status404NotFound)]
    [InlineData("/constant/1", StatusCodes.Status200OK)]
    [InlineData("/constant/1", StatusCodes.Status404NotFound)]
    public async Task Generated_endpoint_returns_the_same_response_with_a_lock(string path, int initialStatusCode)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders();
        builder.AddRedisLocks().Services.AddInMemoryLocking();
        await using var app = builder.Build();
        app.Use((context, next) =>
        {
            context.Response.StatusCode = initialStatusCode;
            return next(context);
        });
        app.MapPost("/plain/{id}", (int id) => new Dog(id));
        app.MapPost("/named/{id}", [Locked("dog:{id}")] (int id) => new Dog(id));
        app.MapPost("/constant/{id}", [Locked("dogs")] (int id) => new Dog(id));
        await app.StartAsync();
        using var http = app.GetTestClient();

        using var expected = await http.PostAsync("/plain/1", content: null);
        using var actual = await http.PostAsync(path, content: null);

        var endpoints = app.Services.GetRequiredService<EndpointDataSource>().Endpoints;
        endpoints.Count(endpoint => endpoint.Metadata.GetMetadata<GeneratedCodeAttribute>() is not null).ShouldBe(3);
        actual.StatusCode.ShouldBe(expected.StatusCode);
        (await actual.Content.ReadAsStringAsync()).ShouldBe(await expected.Content.ReadAsStringAsync());
    }

    [JsonDerivedType(typeof(Dog), "dog")]
    internal record Animal;

    internal sealed record Dog(int Id) : Animal;
}
