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
    public async Task Only_the_chosen_route_gets_the_lock(string route)
    {
        await using var app = await TestApp.StartAsync(app => MapAccount(app).ForRoute(route).RequireLock("a"));
        await using var held = await app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);

        (await app.Http.PostAsync("account/register/1", null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await app.Http.PostAsync("account/login", null)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_route_that_matches_nothing_stops_the_start_and_gets_the_others()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(app => MapAccount(app).ForRoute("/login").RequireLock("a")));

        failure.Message.ShouldBe(
            "ForRoute(\"/login\") matches no endpoint. Specify the full route, including the group prefix. "
            + "Its builder has: /account/login, /account/register/{plan}.");
    }

    [Fact]
    public async Task A_page_that_another_route_reaches_without_the_lock_stops_the_start()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(
            app => app.MapRazorPages().ForRoute("/spelled").RequireLock("a"),
            services: services => OnlyPages.Add("/Spelled")(services.AddRazorPages(pages => pages.Conventions.AddPageRoute("/Spelled", "alias")).Services)));

        failure.Message.ShouldEndWith("Pass \"/alias\" to ForRoute too.");
    }

    [Fact]
    public async Task A_conventional_route_is_named_by_its_action_and_shows_its_form_without_the_lock()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapDefaultControllerRoute().ForRoute("/Member/Register").RequireLock("{form:email}"),
            services: services => OneController.Add<MemberController>(services));
        await using var held = await app.Locks.Mutex("ann").AcquireAsync(TimeSpan.Zero);

        (await app.Http.GetStringAsync("member/register")).ShouldBe("form");
        (await app.Http.PostAsync("member/register", new FormUrlEncodedContent([new("email", "ann")]))).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await app.Http.PostAsync("member/login", null)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_route_that_only_shows_the_form_stops_the_start()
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
    public async Task So_does_a_group_without_endpoints()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(app => app.MapGroup("/a").ForRoute("/a/b").RequireLock("a")));

        failure.Message.ShouldEndWith("Its builder has: no endpoint.");
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("metadata", true)]
    [InlineData("lock", false)]
    [InlineData("no lock", false)]
    public async Task A_route_of_another_builder_needs_a_setting_of_its_own(string? setting, bool stops)
    {
        var failure = await Record.ExceptionAsync(async () => await (await StartMembersAsync(app =>
        {
            var other = app.MapControllerRoute("signup", "signup", new { controller = "Member", action = "Register" });
            _ = setting switch
            {
                "metadata" => other.ForRoute("/signup").WithMetadata("anything"),
                "lock" => other.ForRoute("/signup").RequireLock("{form:email}"),
                "no lock" => other.DisableLocking(),
                _ => other,
            };
            app.MapDefaultControllerRoute().ForRoute("/Member/Register").RequireLock("{form:email}");
        })).DisposeAsync());

        (failure?.Message.Contains("the route \"/signup\" reaches the same handler") ?? false).ShouldBe(stops, failure?.Message);
    }

    [Fact]
    public async Task A_fallback_to_the_chosen_action_takes_the_lock()
    {
        await using var app = await StartMembersAsync(app =>
        {
            app.MapDefaultControllerRoute().ForRoute("/Member/Login").RequireLock("login");
            app.MapFallbackToController("Login", "Member");
        });
        await using var held = await app.Locks.Mutex("login").AcquireAsync(TimeSpan.Zero);

        (await app.Http.PostAsync("any/thing/at/all", null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task A_method_that_is_mapped_twice_is_an_error_in_the_log()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            MapAccount(app).ForRoute("/account/login").RequireLock("a");
            MapAccount(app.MapGroup("/v2"));
        });

        app.Logs.Ours(LogLevel.Error).ShouldHaveSingleItem().Text.ShouldContain("the route \"/v2/account/login\" reaches the same handler");
    }

    [Theory]
    [InlineData("/Member/Login", false)]
    [InlineData("/Member/Login", true)]
    [InlineData("/form", true)]
    public async Task So_is_a_handler_that_seems_only_to_show_the_form(string route, bool isKey)
    {
        await using var app = await StartMembersAsync(app =>
        {
            var chosen = (route is "/form" ? app.MapGet("/form", () => "form") : (IEndpointConventionBuilder)app.MapDefaultControllerRoute()).ForRoute(route);
            _ = isKey ? chosen.RequireIdempotency(new IdempotencyPolicy { Key = "{form:id}" }) : chosen.RequireLock("{form:email|lower}");
        });

        app.Logs.Ours(LogLevel.Error).ShouldHaveSingleItem().Text.ShouldStartWith($"ForRoute(\"{route}\") seems only to show a form");
    }

    private static Task<TestApp> StartMembersAsync(Action<WebApplication> map) =>
        TestApp.StartBareAsync(map, services => OneController.Add<MemberController>(services.AddEndpointLocking()));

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
