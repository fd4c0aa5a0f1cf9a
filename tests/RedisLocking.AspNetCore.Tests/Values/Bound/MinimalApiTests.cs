using System.ComponentModel.DataAnnotations;
using System.Net;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Verifies that the filter that checks the arguments of a minimal API has no other effect on it.</summary>
[Tier.Unit]
public sealed class MinimalApiTests
{
    private static readonly Dictionary<string, Delegate> Handlers = new()
    {
        ["text"] = (int id) => "text",
        ["nothing"] = (int id) => { },
        ["later"] = async (int id) => await Task.Yield(),
        ["number"] = (int id) => id,
        ["result"] = (int id) => TypedResults.Created("/1", new Dog("Rex")),
        ["derived"] = (int id) => new Dog("Rex"),
        ["awaited"] = (int id) => Task.FromResult(new Dog("Rex")),
        ["base"] = Animal (int id) => new Dog("Rex"),
        ["object"] = object (int id) => new Dog("Rex"),
        ["null"] = Dog? (int id) => null,
        ["list"] = IEnumerable<Animal> (int id) => new List<Dog> { new("Rex") },
        ["stream"] = (int id) => AsyncEnumerable.Repeat(new Dog("Rex"), 2),
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_kind_of_result_is_written_as_without_a_lock(bool hasOwnFilter)
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            var group = app.MapGroup("");
            if (hasOwnFilter)
                group.AddEndpointFilter((context, next) => next(context));

            foreach (var (name, handler) in Handlers)
            {
                group.MapPost($"plain/{name}/{{id}}", handler);
                group.MapPost($"locked/{name}/{{id}}", handler).RequireLock("{id}");
            }
        });

        foreach (var name in Handlers.Keys)
            (await PostAsync(app, $"locked/{name}/1")).ShouldBe(await PostAsync(app, $"plain/{name}/1"), name);
        app.Logs.FromLibrary(LogLevel.Information).ShouldBeEmpty();
    }

    [Fact]
    public async Task Locked_handler_runs_even_if_the_status_code_is_already_an_error()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            app.Use((context, next) =>
            {
                if (context.Response.StatusCode == StatusCodes.Status200OK)
                    context.Response.StatusCode = StatusCodes.Status404NotFound;

                return next(context);
            });
            app.MapPost("/", [Locked("{id}", WhenValueIsMissing = WhenValueIsMissing.Reject)] (string? id, HttpResponse response) =>
                $"ran with {response.StatusCode}");
        });

        (await PostAsync(app, "?id=1")).Body.ShouldBe("ran with 404");
        (await PostAsync(app, "")).Status.ShouldBe(HttpStatusCode.BadRequest);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Binding_failure_response_under_Reject_identifies_the_missing_placeholder(bool throwOnBadRequest)
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/", [Locked("{id}", WhenValueIsMissing = WhenValueIsMissing.Reject)] (int id) => "ran"),
            services: services => services.Configure<RouteHandlerOptions>(options => options.ThrowOnBadRequest = throwOnBadRequest));

        var response = await app.Http.PostAsync("", content: null);

        (await response.ShouldBeProblemAsync(HttpStatusCode.BadRequest)).GetDetail().ShouldBe("The value of {id} is missing or empty.");
    }

    [Fact]
    public async Task Endpoints_that_differ_only_by_host_run_their_own_handlers()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            foreach (var host in (string[])["a.example", "b.example"])
                app.MapPost("/", [Locked("{body:name}")] (LowerCaseModel user) => host).RequireHost(host);
        });

        (await app.Http.PostJsonAsync("http://b.example/", """{"name":"Ann"}""").ReadTextAsync()).ShouldBe("b.example");
        app.Locks.Acquired.ShouldBe(["Ann", "ann"]);
        app.Logs.FromLibrary(LogLevel.Information).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AddValidation_determines_the_JSON_of_a_derived_type_as_it_does_without_a_lock(bool hasValidatedParameter)
    {
        Delegate handler = hasValidatedParameter ? ([Range(1, 9)] int id) => new Dog("Rex") : (int id) => new Dog("Rex");
        await using var app = await TestApp.StartAsync(
            app =>
            {
                app.MapPost("plain/{id}", handler);
                app.MapPost("locked/{id}", handler).RequireLock("{id}");
            },
            services: services => services.AddValidation());

        (await PostAsync(app, "locked/1")).ShouldBe(await PostAsync(app, "plain/1"));
    }

    [Fact]
    public async Task A_null_result_throws_as_it_does_without_a_lock()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/{id}", [Locked("{id}")] IResult? (int id) => null));

        var failure = await Should.ThrowAsync<InvalidOperationException>(() => app.Http.PostAsync("1", content: null));

        failure.Message.ShouldContain("must not be null");
    }

    [Fact]
    public async Task Endpoint_replaced_by_another_matcher_policy_runs_the_replacement()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/{id}", [Locked("{id}")] (int id) => "ran"), services: services => services.AddSingleton<MatcherPolicy, ReplacingPolicy>());

        (await PostAsync(app, "1")).Body.ShouldBe("replaced");
    }

    private static async Task<(HttpStatusCode Status, string? Type, string Body)> PostAsync(TestApp app, string path)
    {
        using var response = await app.Http.PostAsync(path, content: null);
        return (response.StatusCode, response.Content.Headers.ContentType?.ToString(), await response.Content.ReadAsStringAsync());
    }

    [JsonDerivedType(typeof(Dog), "dog")]
    public abstract record Animal;

    public sealed record Dog(string Name) : Animal;

    private sealed class ReplacingPolicy : MatcherPolicy, IEndpointSelectorPolicy
    {
        public override int Order => 0;

        public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) => true;

        public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
        {
            var original = (RouteEndpoint)candidates[0].Endpoint;
            var replacement = new RouteEndpoint(
                context => context.Response.WriteAsync("replaced"), original.RoutePattern, original.Order, original.Metadata, original.DisplayName);
            candidates.ReplaceEndpoint(0, replacement, candidates[0].Values);
            return Task.CompletedTask;
        }
    }
}
