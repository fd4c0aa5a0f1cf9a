using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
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
            "ForRoute(\"/login\") matches no endpoint. Write the whole route, with the prefix of its group. Its builder has: /account/login, /account/register/{plan}.");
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
            app => app.MapDefaultControllerRoute().ForRoute("/Member/Register").RequireLock("{form:email}"), services: services => OneController.Add<MemberController>(services));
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

    private static RouteGroupBuilder MapAccount(WebApplication app)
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
