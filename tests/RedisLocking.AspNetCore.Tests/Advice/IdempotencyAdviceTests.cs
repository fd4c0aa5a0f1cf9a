using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using static RedisLocking.AspNetCore.Tests.Advice.AdviceScenario;

namespace RedisLocking.AspNetCore.Tests.Advice;

[Tier.Unit]
public sealed class IdempotencyAdviceTests
{
    private static readonly Delegate Handler = (Order order) => "ran";

    [Theory]
    [InlineData("has no placeholder", "key")]
    [InlineData("Check that Key refers to the value", "{query:id}")]
    [InlineData("set Key to read the key from another location", null)]
    public Task Corrected_key_template_replays_the_response(string advice, string? wrong) =>
        new AdviceScenario(advice, (app, isFixed) => Map(app, new() { Key = isFixed ? "{query:key}" : wrong })) { SendsKey = _ => false }.ShouldReplayAsync();

    [Fact]
    public Task Key_from_a_value_that_clients_send_replays_the_response() => new AdviceScenario("Refer to single values that clients send", (app, isFixed) =>
        app.MapPost(Route, (Charge charge) => "ran").RequireIdempotency(new IdempotentAttribute { Key = isFixed ? "{body:number}" : "{body:key}" }))
        .ShouldReplayAsync();

    [Fact]
    public Task Sending_the_header_replays_the_response() =>
        new AdviceScenario("Send the header", (app, _) => Map(app)) { SendsKey = isFixed => isFixed }.ShouldReplayAsync();

    [Fact]
    public Task RequireKey_rejects_a_request_without_the_header() =>
        new AdviceScenario("set RequireKey = true", (app, isFixed) => Map(app, isFixed ? new() { RequireKey = true } : null))
        {
            SendsKey = _ => false,
        }.ShouldReturnAsync(HttpStatusCode.BadRequest);

    [Theory]
    [InlineData("Register it with IdempotencyOptions.AddPolicy", false)]
    [InlineData("Use one of the registered policies ('orders')", true)]
    public Task Registered_policy_replays_the_response(string advice, bool isMisspelled) =>
        new AdviceScenario(advice, (app, isFixed) => Map(app, new() { Policy = isMisspelled && !isFixed ? "order" : "orders" }))
        {
            Services = (services, isFixed) =>
            {
                if (isFixed || isMisspelled)
                    services.Configure<IdempotencyOptions>(options => options.AddPolicy("orders", options.DefaultPolicy));
            },
        }.ShouldReplayAsync();

    [Fact]
    public Task Policy_works_after_one_of_two_contradicting_settings_is_removed() => new AdviceScenario("Remove one of them", (app, isFixed) =>
        app.MapPost(Route, Handler).RequireIdempotency(new IdempotencyPolicy { AtMostOnce = !isFixed, WhenUnavailable = WhenUnavailable.Proceed }))
        .ShouldReplayAsync();

    [Fact]
    public Task Larger_MaxRequestBytes_accepts_the_form() => new AdviceScenario("Increase IdempotencyPolicy.MaxRequestBytes", (app, isFixed) =>
        app.MapPost(Route, () => "ran").RequireIdempotency(new IdempotencyPolicy { Key = "{form:number}", MaxRequestBytes = isFixed ? 100 : 1 }))
    {
        SendsForm = true,
    }.ShouldReplayAsync();

    [Fact]
    public Task WithName_distinguishes_endpoints_with_the_same_route() => new AdviceScenario("Call WithName", (app, isFixed) =>
    {
        for (var order = 0; order < 2; order++)
        {
            var endpoint = Map(app).WithOrder(order);
            if (isFixed)
                endpoint.WithName($"version {order}");
        }
    }).ShouldReplayAsync();

    [Fact]
    public Task Caller_option_identifies_a_user_without_a_sub_claim() => new AdviceScenario("Set IdempotencyOptions.Caller", (app, _) =>
    {
        SignIn(app, new Claim("id", "7"), new Claim("name", "Ann"));
        Map(app);
    })
    {
        Services = (services, isFixed) =>
        {
            if (isFixed)
                services.Configure<IdempotencyOptions>(options => options.Caller = http => http.User.FindFirstValue("id") ?? "");
        },
    }.ShouldReplayAsync();

    [Fact]
    public Task UseIdempotency_after_authentication_knows_the_caller() => new AdviceScenario("the caller was not known yet", (app, isFixed) =>
    {
        if (!isFixed)
            app.UseIdempotency();
        SignIn(app, new Claim("sub", "7"));
        if (isFixed)
            app.UseIdempotency();
        Map(app);
    }).ShouldReplayAsync();

    [Fact]
    public Task UseIdempotency_before_UseLocking_replays_the_response() => new AdviceScenario("UseIdempotency() before app.UseLocking()", (app, isFixed) =>
    {
        if (isFixed)
            app.UseIdempotency();
        app.UseLocking();
        Map(app).RequireLock("orders");
    }).ShouldReplayAsync();

    [Fact]
    public Task UseIdempotency_before_a_failing_commit_stores_no_response_to_withdraw() => new AdviceScenario("commits a transaction", (app, isFixed) =>
    {
        if (isFixed)
            app.UseIdempotency().UseLocking();
        app.Use(async (context, next) =>
        {
            await next(context);
            context.Response.StatusCode = StatusCodes.Status500InternalServerError;
        });
        app.MapPost(Route, () => Results.Ok()).RequireIdempotency();
    }).ShouldReturnAsync(HttpStatusCode.InternalServerError);

    [Fact]
    public Task Registering_a_store_as_IAnswerStore_replays_its_responses() => new AdviceScenario("AddSingleton<IAnswerStore>", (app, _) => Map(app))
    {
        Services = (services, isFixed) => AddDatabase(services, storesResponses: isFixed),
    }.ShouldReplayAsync();

    private static RouteHandlerBuilder Map(WebApplication app, IdempotentAttribute? idempotent = null) =>
        app.MapPost(Route, Handler).RequireIdempotency(idempotent ?? new IdempotentAttribute());

    private static void SignIn(WebApplication app, params Claim[] claims) => app.Use((context, next) =>
    {
        context.User = new ClaimsPrincipal(new ClaimsIdentity(claims, authenticationType: "test"));
        return next(context);
    });

    private sealed record Charge(int Number)
    {
        public string Key => $"charge-{Number}";
    }
}
