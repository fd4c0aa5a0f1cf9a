using System.Net;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Tests that the application validates a request without a value first, and that its handler never runs.</summary>
[Tier.Unit]
public sealed class RejectionAtHandlerTests
{
    private const string Rejection = "The value of {body:email} is missing or empty.";

    private static readonly Dictionary<string, Func<EndpointFilterInvocationContext, EndpointFilterDelegate, ValueTask<object?>>> Filters = new()
    {
        ["returns an error"] = (_, _) => new(Results.Text("invalid", statusCode: 422)),
        ["returns a custom result"] = (_, _) => new(new CustomResult()),
        ["returns a failure with 200"] = (_, _) => new("invalid"),
        ["sets the status code"] = (invocation, _) =>
        {
            invocation.HttpContext.Response.StatusCode = 422;
            return new("invalid");
        },
        ["reads the status code and returns an error"] = (invocation, _) =>
            new(Results.Text("invalid", statusCode: Math.Max(422, invocation.HttpContext.Response.StatusCode))),
        ["passes"] = (invocation, next) => next(invocation),
        ["resets the status code"] = (invocation, next) =>
        {
            invocation.HttpContext.Response.StatusCode = 200;
            return next(invocation);
        },
        ["wraps the result"] = async (invocation, next) => Results.Ok(new { Data = await next(invocation) }),
        ["writes the response"] = async (invocation, next) =>
        {
            await next(invocation);
            invocation.HttpContext.Response.StatusCode = 200;
            await invocation.HttpContext.Response.WriteAsync("done");
            return Results.Empty;
        },
    };

    private bool _hasRun;

    [Theory]
    [InlineData("returns an error", 422, "invalid")]
    [InlineData("returns a custom result", 422, "invalid")]
    [InlineData("returns a failure with 200", 200, "invalid")]
    [InlineData("sets the status code", 422, "invalid")]
    [InlineData("reads the status code and returns an error", 422, "invalid")]
    [InlineData("passes", 400, Rejection)]
    [InlineData("resets the status code", 400, Rejection)]
    [InlineData("wraps the result", 400, Rejection)]
    [InlineData("writes the response", 400, "done")]
    public async Task Endpoint_filter_can_reject_a_request_without_a_value_but_cannot_run_the_handler(string filter, int status, string body)
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/", [Locked("register:{body:email}")] (User user) => _hasRun = true).AddEndpointFilter(Filters[filter]), onKestrel: true);

        using var response = await app.Http.PostJsonAsync("", "{}");

        ((int)response.StatusCode).ShouldBe(status);
        (await response.Content.ReadAsStringAsync()).ShouldContain(body);
        _hasRun.ShouldBeFalse();
    }

    [Fact]
    public async Task Action_that_ignores_its_model_state_does_not_run_without_a_header()
    {
        await using var app = await TestApp.StartAsync(app => app.MapControllers(), services: services => OneController.Add<BooksController>(services));

        await (await app.Http.PostAsync("close", content: null)).ShouldBeProblemAsync(HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Request_delegate_does_not_run_without_a_value_and_its_other_lock_is_released()
    {
        RequestDelegate handler = _ =>
        {
            _hasRun = true;
            return Task.CompletedTask;
        };
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", handler).RequireLock("books", "tenant:{header:X-Tenant|trim}"));

        await (await app.Http.PostAsync("", content: null)).ShouldBeProblemAsync(HttpStatusCode.BadRequest);

        _hasRun.ShouldBeFalse();
        app.Locks.Released.ShouldBe(app.Locks.Acquired.Count);
    }

    [Theory]
    [InlineData("{body:ids}", """{"ids":[]}""", 200)]
    [InlineData("{body:ids}", """{"ids":null}""", 400)]
    [InlineData("{body:ids}", """{"ids":[1,null]}""", 400)]
    [InlineData("{body:requiredIds}", """{"ids":[1,null]}""", 400)]
    [InlineData("{body:requiredIds|default:0}", """{"ids":[1,null]}""", 400)]
    [InlineData("{body:firstId|default:0}", """{"ids":[],"firstId":7}""", 400)]
    public async Task Empty_list_runs_but_a_null_or_unreadable_value_is_rejected(string template, string json, int status)
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", (Cart cart) => "ran").RequireLock(template));

        (await app.Http.PostJsonAsync("", json).GetStatusAsync()).ShouldBe(status);
    }

    [Fact]
    public async Task Getter_that_throws_is_logged_and_the_response_does_not_reveal_its_exception()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", [Locked("{body:firstId}")] (Cart cart) => "ran"));

        var problem = await (await app.Http.PostJsonAsync("", "{}")).ShouldBeProblemAsync(HttpStatusCode.BadRequest);

        problem.GetDetail().ShouldBe("The value of {body:firstId} cannot be read.");
        app.Logs.FromLibrary(LogLevel.Information).ShouldHaveSingleItem().Id.ShouldBe(LogEventIds.RejectedUnreadableValue);
    }

    [Fact]
    public async Task Property_with_JsonIgnore_is_locked()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", [Locked("item:{body:ignoredIds}")] (Cart cart) => "ran"));

        await app.Http.PostJsonAsync("", """{"ids":[2,1]}""").ReadTextAsync();

        app.Locks.Acquired.Order(StringComparer.Ordinal).ShouldBe(["item:1", "item:2"]);
    }

    [Theory]
    [InlineData("{body:quantities.keys}")]
    [InlineData("{body:quantities.keys|default:none}")]
    [InlineData("{body:pairs}")]
    [InlineData("{body:pair|default:none}")]
    [InlineData("{body:lines}")]
    public async Task Startup_fails_if_a_placeholder_can_never_be_read(string template)
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(
            () => TestApp.StartAsync(app => app.MapPost("/", (Cart cart) => "ran").RequireLock(template)));

        failure.Message.ShouldContain("Add a get-only property");
    }

    public sealed class BooksController : ControllerBase
    {
        [HttpPost("close"), Locked("books:{header:X-Tenant}")]
        public IActionResult Close([FromHeader(Name = "X-Tenant")] string tenant) => Content(tenant);
    }

    private sealed record User(string? Email);

    private sealed record Line(int ProductId, int Quantity);

    private sealed record Cart(List<int?> Ids, Dictionary<int, int>? Quantities, List<Line>? Lines)
    {
        public IEnumerable<int> RequiredIds => Ids.Select(id => id!.Value);

        public int? FirstId => Ids[0];

        [JsonIgnore]
        public IEnumerable<int> IgnoredIds => Ids.OfType<int>();

        public IEnumerable<(int Warehouse, int Product)> Pairs => IgnoredIds.Select(id => (1, id));

        public (int Warehouse, int Product) Pair => Pairs.First();
    }

    private sealed class CustomResult : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext) => Results.Text("invalid", statusCode: 422).ExecuteAsync(httpContext);
    }
}
