using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Pages;
using static RedisLocking.AspNetCore.Tests.Advice.AdviceScenario;

namespace RedisLocking.AspNetCore.Tests.Advice;

[Tier.Unit]
public sealed class SetupAdviceTests
{
    [Theory]
    [InlineData("the services that enforce it are not registered. Call", "")]
    [InlineData("UseLocking cannot find the required services. Call builder.AddRedisLocks()", "UseLocking")]
    [InlineData("UseIdempotency requires are not registered. Call builder.AddRedisLocks()", "UseIdempotency")]
    public Task AddRedisLocks_registers_the_missing_services(string advice, string middleware) => new AdviceScenario(advice, (app, _) =>
    {
        if (middleware is "UseLocking")
            app.UseLocking();
        if (middleware is "UseIdempotency")
            app.UseIdempotency();
        MapLocked(app);
    })
    {
        Setup = AddLocksIfFixed,
    }.ShouldLockAsync();

    [Fact]
    public Task UseFencingTokens_runs_the_missing_middleware() => new AdviceScenario("Call app.UseFencingTokens()", (app, isFixed) =>
    {
        if (isFixed)
            app.UseFencingTokens();
        app.MapPost(Route, () => "ran").RequireFencingToken();
    }).ShouldReturnAsync(HttpStatusCode.OK);

    [Theory]
    [InlineData("Specify the full route, including the group prefix", "/{id}", null)]
    [InlineData("serves only GET", "/orders/new", null)]
    [InlineData("seems only to show a form", "/orders/new", new[] { "POST" })]
    public Task ForRoute_locks_the_full_route_that_the_form_is_posted_to(string advice, string wrong, string[]? methods) =>
        new AdviceScenario(advice, (app, isFixed) =>
        {
            var orders = app.MapGroup("/orders").DisableAntiforgery();
            orders.MapGet("/new", () => "form");
            orders.MapPost("/{id}", ([FromForm] int number) => "ran");
            var locked = new LockedAttribute("order:{form:number}") { Methods = methods, WhenValueIsMissing = WhenValueIsMissing.Reject };
            orders.ForRoute(isFixed ? Route : wrong).RequireLock(locked);
        })
        {
            SendsForm = true,
        }.ShouldLockAsync();

    [Fact]
    public Task ForRoute_locks_both_routes_of_an_action() =>
        new AdviceScenario("to ForRoute too", (app, isFixed) => app.MapControllers().ForRoute(isFixed ? ["/pay", Route] : ["/pay"]).RequireLock("order:{id}"))
        {
            Services = (services, _) => OneController.Add<PaymentController>(services),
        }.ShouldLockAsync();

    [Fact]
    public Task ForRoute_on_the_other_builder_locks_a_shared_handler() => new AdviceScenario("ForRoute on the builder that maps it", (app, isFixed) =>
    {
        var handler = (int id) => "ran";
        app.MapPost("/pay", handler).ForRoute("/pay").RequireLock("order:{id}");
        var other = app.MapPost(Route, handler);
        if (isFixed)
            other.ForRoute(Route).RequireLock("order:{id}");
    }).ShouldLockAsync();

    [Fact]
    public async Task Attribute_applies_after_it_is_moved_from_a_handler_to_the_page_model()
    {
        await ReplacePage("Put [Locked] on the page model", "/Wrong/Handler", "/Stock", "stock").ShouldLockAsync("stock");
        await ReplacePage("Put the attribute on the page model", "/Wrong/Transaction", "/Stock", "stock").ShouldLockAsync("stock");
        await ReplacePage("Put [Idempotent] on the page model", "/Wrong/Repeated", "/Donate", "donate").ShouldReplayAsync();
    }

    private static RouteHandlerBuilder MapLocked(WebApplication app) => app.MapPost(Route, (int id) => "ran").RequireLock("order:{id}");

    private static void AddLocksIfFixed(WebApplicationBuilder builder, bool isFixed)
    {
        if (isFixed)
            AddLocks(builder);
    }

    private static AdviceScenario ReplacePage(string advice, string wrong, string corrected, string path) => new(advice, (app, _) => app.MapRazorPages())
    {
        Path = path,
        Services = (services, isFixed) =>
        {
            AddDatabase(services);
            OnlyPages.Add(isFixed ? corrected : wrong)(services);
        },
    };

    public sealed class PaymentController : ControllerBase
    {
        [HttpPost("/pay"), HttpPost(Route)]
        public IActionResult Pay(int id) => Ok(id);
    }
}
