using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RedisLocking.GeneratedEndpoints.Tests;

/// <summary>Covers the cases in which source-generated code treats an endpoint with a filter differently than ASP.NET Core otherwise does.</summary>
[Tier.Unit]
public sealed class GeneratedResponseTests
{
    [Theory]
    [InlineData("string")]
    [InlineData("awaited-string")]
    [InlineData("own-content-type")]
    [InlineData("string-as-object")]
    [InlineData("result-as-object")]
    [InlineData("null-object")]
    [InlineData("null-model")]
    [InlineData("nothing")]
    [InlineData("filtered-string")]
    public async Task Lock_and_idempotency_change_neither_the_content_type_nor_the_body(string handler)
    {
        await using var app = await StartAsync(app =>
        {
            MapHandlers(app.MapGroup("plain/{id}"));
            MapHandlers(app.MapGroup("locked/{id}").RequireLock("order:{id}"));
            MapHandlers(app.MapGroup("idempotent/{id}").RequireIdempotency());
        });
        using var http = app.GetTestClient();
        http.DefaultRequestHeaders.Add("Idempotency-Key", "a");

        var expected = await PostAsync(http, $"plain/7/{handler}");

        (await PostAsync(http, $"locked/7/{handler}")).ShouldBe(expected);
        (await PostAsync(http, $"idempotent/7/{handler}")).ShouldBe(expected);
    }

    [Theory]
    [InlineData("locked/7")]
    [InlineData("idempotent/7")]
    public async Task String_of_a_handler_with_an_attribute_is_plain_text(string path)
    {
        await using var app = await StartAsync(app =>
        {
            app.MapPost("locked/{id}", [Locked("order:{id}")] (int id) => $"order {id}");
            app.MapPost("idempotent/{id}", [Idempotent] (int id) => $"order {id}");
        });
        using var http = app.GetTestClient();

        (await PostAsync(http, path)).ShouldBe("200 [text/plain; charset=utf-8] order 7");
    }

    [Fact]
    public async Task Handler_does_not_run_without_its_value_if_a_filter_sets_another_error_and_continues()
    {
        var runs = 0;
        await using var app = await StartAsync(app => app.MapPost("/", [Locked("order:{id}")] (int? id) => ++runs).AddEndpointFilter((call, next) =>
        {
            call.HttpContext.Response.StatusCode = StatusCodes.Status422UnprocessableEntity;
            return next(call);
        }));
        using var http = app.GetTestClient();

        (await PostAsync(http, "")).ShouldStartWith("422");
        runs.ShouldBe(0);
    }

    [Fact]
    public async Task Handler_holds_the_lock_of_its_bound_value_if_a_binder_sets_another_error()
    {
        await using var app = await StartAsync(app =>
            app.MapPost("/", [Locked("order:{body:ids}")] (Batch batch, FailingBinder binder, ILockLease lease) => lease.Name.Value));
        using var http = app.GetTestClient();
        using var content = new StringContent("""{"ids":[7]}""", encoding: null, "application/json");

        using var response = await http.PostAsync("", content);

        (await response.Content.ReadAsStringAsync()).ShouldBe("order:7");
    }

    private static void MapHandlers(RouteGroupBuilder group)
    {
        group.MapPost("string", (int id) => $"order {id}");
        group.MapPost("awaited-string", (int id) => Task.FromResult($"order {id}"));
        group.MapPost("own-content-type", (int id, HttpResponse response) => response.ContentType = "text/csv");
        group.MapPost("string-as-object", object (int id) => $"order {id}");
        group.MapPost("result-as-object", object (int id) => Results.NotFound());
        group.MapPost("null-object", object? (int id) => null);
        group.MapPost("null-model", Batch? (int id) => null);
        group.MapPost("nothing", (int id) => Task.CompletedTask);
        group.MapPost("filtered-string", (int id) => $"order {id}").AddEndpointFilter((call, next) => next(call));
    }

    private static async Task<string> PostAsync(HttpClient http, string path)
    {
        using var response = await http.PostAsync(path, content: null);
        return $"{(int)response.StatusCode} [{response.Content.Headers.ContentType}] {await response.Content.ReadAsStringAsync()}";
    }

    private static async Task<WebApplication> StartAsync(Action<WebApplication> map)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer();
        builder.Logging.ClearProviders();
        builder.AddRedisLocks().Services.AddInMemoryLocking();
        var app = builder.Build();
        map(app);
        await app.StartAsync();
        return app;
    }

    internal sealed record Batch(int[] Ids);

    internal sealed class FailingBinder
    {
        public static ValueTask<FailingBinder?> BindAsync(HttpContext context)
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return new(new FailingBinder());
        }
    }
}
