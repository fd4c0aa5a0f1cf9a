using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.AspNetCore.Tests.Values;

namespace RedisLocking.AspNetCore.Tests.SetUp;

/// <summary>Verifies that the startup checks share one build of the endpoints with routing.</summary>
[Tier.Unit]
public sealed class EndpointBuildTests
{
    private const string Ann = """{"name":"Ann"}""";

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Conventions_run_once_and_see_the_original_route(bool hasLock, bool callsUseRouting)
    {
        List<string?> routes = [];
        await using var app = await TestApp.StartAsync(app =>
        {
            if (callsUseRouting)
                app.UseRouting();
            Delegate handler = hasLock ? [Locked("{id}")] (int id) => "ran" : (int id) => "ran";
            app.MapPost("orders/{id}", handler).Add(endpoint => routes.Add(((RouteEndpointBuilder)endpoint).RoutePattern.RawText));
        });

        (await app.Http.PostAsync("orders/7", content: null).ReadTextAsync()).ShouldBe("ran");

        routes.ShouldBe(["orders/{id}"]);
    }

    [Fact]
    public async Task First_idempotent_request_does_not_build_the_endpoints_again()
    {
        var builds = 0;
        await using var app = await TestApp.StartAsync(app =>
        {
            app.MapGet("items", () => "items").Add(_ => builds++);
            app.MapGroup("group").MapPost("payments", [Idempotent] () => "paid").Add(_ => builds++);
        });

        (await app.Http.PostAsync("group/payments", ["a"]).ReadTextAsync()).ShouldBe("paid");

        builds.ShouldBe(2);
    }

    [Fact]
    public async Task Routes_that_are_mapped_between_startup_and_the_first_request_are_served()
    {
        IEndpointRouteBuilder root = null!;
        IEndpointRouteBuilder group = null!;
        await using var app = await TestApp.StartAsync(app =>
        {
            root = app;
            group = app.MapGroup("group");
            root.MapPost("early", () => "early");
            group.MapPost("early", () => "early");
        });

        root.MapPost("late", () => "root");
        group.MapPost("late", () => "group");

        (await app.Http.PostAsync("late", content: null).ReadTextAsync()).ShouldBe("root");
        (await app.Http.PostAsync("group/late", content: null).ReadTextAsync()).ShouldBe("group");
    }

    [Fact]
    public async Task An_endpoint_that_an_outer_startup_filter_maps_is_served_and_listed_once()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("own", () => "own"),
            services: services => services.Insert(0, ServiceDescriptor.Singleton<IStartupFilter, MappingFilter>()));

        (await app.Http.PostAsync("added", content: null).ReadTextAsync()).ShouldBe("added");
        app.Services.GetRequiredService<EndpointDataSource>().Endpoints.Count.ShouldBe(2); // "own" and "added".
    }

    [Fact]
    public async Task A_lock_that_is_added_as_metadata_covers_the_bound_value()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/", (LowerCaseModel user) => "ran").WithMetadata(new LockedAttribute("{body:name}")));

        await app.Http.PostJsonAsync("", Ann).ReadTextAsync();

        // The raw value is locked first, and then the value that LowerCaseModel binds.
        app.Locks.Acquired.ShouldBe(["Ann", "ann"]);
    }

    [Fact]
    public async Task A_lock_in_a_branch_with_separate_routing_covers_the_bound_value()
    {
        await using var app = await TestApp.StartAsync(app => MapBranch(app, "/first"));

        await app.Http.PostJsonAsync("first/users", Ann).ReadTextAsync();

        app.Locks.Acquired.ShouldBe(["Ann", "ann"]);
    }

    [Fact]
    public async Task Identical_endpoints_in_two_branches_keep_their_handlers_and_are_reported_at_startup()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            MapBranch(app, "/first");
            MapBranch(app, "/second");
        });

        (await app.Http.PostJsonAsync("second/users", Ann).ReadTextAsync()).ShouldBe("/second");
        app.Logs.FromLibrary(LogLevel.Information).ShouldHaveSingleItem().Id.ShouldBe(LogEventIds.UncheckedPlaceholders);
    }

    private static void MapBranch(IApplicationBuilder app, string path) => app.Map(path, branch =>
        branch.UseRouting().UseEndpoints(endpoints => endpoints.MapPost("users", [Locked("{body:name}")] (LowerCaseModel user) => path)));

    private sealed class MappingFilter : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
        {
            next(app);
            app.UseEndpoints(endpoints => endpoints.MapPost("added", () => "added"));
        };
    }
}
