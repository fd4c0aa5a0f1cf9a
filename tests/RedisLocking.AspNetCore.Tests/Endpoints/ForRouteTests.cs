using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Pages;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

[Tier.Unit]
public sealed class ForRouteTests
{
    [Theory]
    [InlineData("/account/register/{plan}")]
    [InlineData("Account/Register/{plan:int}/")]
    public async Task ForRoute_locks_only_the_selected_route(string route)
    {
        await using var app = await TestApp.StartAsync(app => MapAccount(app).ForRoute(route).RequireLock("a"));
        await using var held = await app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);

        (await app.Http.PostAsync("account/register/1", content: null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await app.Http.PostAsync("account/login", content: null)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Startup_fails_and_lists_the_routes_if_ForRoute_matches_no_endpoint()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(app => MapAccount(app).ForRoute("/login").RequireLock("a")));

        failure.Message.ShouldBe(
            "ForRoute(\"/login\") matches no endpoint. Specify the full route, including the group prefix. "
            + "Available routes: /account/login, /account/register/{plan}.");
    }

    [Fact]
    public async Task Startup_fails_if_a_selected_page_has_an_unselected_route()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(
            app => app.MapRazorPages().ForRoute("/spelled").RequireLock("a"),
            services: services => OnlyPages.Add("/Spelled")(services.AddRazorPages(pages => pages.Conventions.AddPageRoute("/Spelled", "alias")).Services)));

        failure.Message.ShouldEndWith("Pass \"/alias\" to ForRoute too.");
    }

    [Fact]
    public async Task ForRoute_selects_a_conventional_action_and_does_not_lock_its_GET()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapDefaultControllerRoute().ForRoute("/Member/Register").RequireLock("{form:email}"),
            services: services => OneController.Add<MemberController>(services));
        await using var held = await app.Locks.Mutex("ann").AcquireAsync(TimeSpan.Zero);

        (await app.Http.GetStringAsync("member/register")).ShouldBe("form");
        (await app.Http.PostAsync("member/register", new FormUrlEncodedContent([new("email", "ann")]))).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await app.Http.PostAsync("member/login", content: null)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Startup_fails_if_a_form_lock_is_applied_to_a_GET_only_route()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(app =>
        {
            var account = MapAccount(app);
            account.MapGet("/sign-up", () => "form");
            account.ForRoute("/account/sign-up").RequireLock("{form:email}");
        }));

        failure.Message.ShouldStartWith("ForRoute(\"/account/sign-up\") serves only GET");
    }

    [Fact]
    public async Task Startup_fails_if_ForRoute_is_called_on_an_empty_group()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(app => app.MapGroup("/a").ForRoute("/a/b").RequireLock("a")));

        failure.Message.ShouldEndWith("Available routes: none.");
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("metadata", true)]
    [InlineData("lock", false)]
    [InlineData("no lock", false)]
    public async Task Startup_fails_if_another_builder_maps_the_selected_action_without_a_lock_setting(string? setting, bool failsStartup)
    {
        var failure = await Record.ExceptionAsync(async () =>
        {
            await using var started = await StartMembersAsync(MapRoutes);
        });

        var reportsOtherRoute = failure?.Message.Contains("the route \"/signup\" reaches the same handler") ?? false;
        reportsOtherRoute.ShouldBe(failsStartup, failure?.Message);

        void MapRoutes(WebApplication app)
        {
            var other = app.MapControllerRoute("signup", "signup", new { controller = "Member", action = "Register" });
            if (setting is "metadata")
                other.ForRoute("/signup").WithMetadata("anything");
            else if (setting is "lock")
                other.ForRoute("/signup").RequireLock("{form:email}");
            else if (setting is "no lock")
                other.DisableLocking();

            app.MapDefaultControllerRoute().ForRoute("/Member/Register").RequireLock("{form:email}");
        }
    }

    [Fact]
    public async Task Fallback_to_an_action_selected_by_ForRoute_acquires_its_lock()
    {
        await using var app = await StartMembersAsync(app =>
        {
            app.MapDefaultControllerRoute().ForRoute("/Member/Login").RequireLock("login");
            app.MapFallbackToController("Login", "Member");
        });
        await using var held = await app.Locks.Mutex("login").AcquireAsync(TimeSpan.Zero);

        (await app.Http.PostAsync("any/thing/at/all", content: null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task Error_is_logged_if_a_selected_handler_has_another_unlocked_route()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            MapAccount(app).ForRoute("/account/login").RequireLock("a");
            MapAccount(app.MapGroup("/v2"));
        });

        app.Logs.FromLibrary(LogLevel.Error).ShouldHaveSingleItem().Text.ShouldContain("the route \"/v2/account/login\" reaches the same handler");
    }

    [Theory]
    [InlineData("/Member/Login", false)]
    [InlineData("/Member/Login", true)]
    [InlineData("/form", true)]
    public async Task Error_is_logged_if_a_selected_handler_appears_only_to_display_the_form(string route, bool isIdempotencyKey)
    {
        await using var app = await StartMembersAsync(app =>
        {
            IEndpointConventionBuilder endpoints = route is "/form" ? app.MapGet("/form", () => "form") : app.MapDefaultControllerRoute();
            var selected = endpoints.ForRoute(route);
            if (isIdempotencyKey)
                selected.RequireIdempotency(new IdempotencyPolicy { Key = "{form:id}" });
            else
                selected.RequireLock(new LockedAttribute("{form:email|lower}") { WhenValueIsMissing = WhenValueIsMissing.Reject });
        });

        app.Logs.FromLibrary(LogLevel.Error).ShouldHaveSingleItem().Text.ShouldStartWith($"ForRoute(\"{route}\") seems only to show a form");
    }

    private static Task<TestApp> StartMembersAsync(Action<WebApplication> map) =>
        TestApp.StartAsync(map, services: services => OneController.Add<MemberController>(services));

    private static RouteGroupBuilder MapAccount(IEndpointRouteBuilder app)
    {
        var group = app.MapGroup("/account");
        group.MapPost("/register/{plan:min(1)}", () => { });
        group.MapPost("/login", () => { });
        return group;
    }

    public sealed class MemberController : ControllerBase
    {
        [HttpGet]
        public IActionResult Register() => Content("form");

        [HttpPost]
        public IActionResult Register(string email) => Content(email);

        public IActionResult Login() => Ok();
    }
}
