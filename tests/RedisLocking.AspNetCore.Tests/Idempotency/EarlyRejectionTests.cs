using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Pages;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests that a request that is rejected before its handler runs can be corrected and retried with the same key.</summary>
[Tier.Unit]
public sealed class EarlyRejectionTests
{
    private const string TokenField = "__RequestVerificationToken";

    private int _runs;

    public static MatrixTheoryData<string, bool, bool> Forms => new(["minimal", "forms/join", "team"], [false, true], [false, true]);

    [Theory]
    [MemberData(nameof(Forms))]
    public async Task Form_runs_after_an_antiforgery_failure_and_is_replayed_with_a_different_antiforgery_token(string path, bool isMultipart, bool atMostOnce)
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.UseAntiforgery();
                app.MapGet("/token", (HttpContext context, IAntiforgery antiforgery) => antiforgery.GetAndStoreTokens(context).RequestToken);
                app.MapPost("/minimal", ([FromForm] string team) => team).RequireIdempotency();
                app.MapControllers().RequireIdempotency();
                app.MapRazorPages().RequireIdempotency();
            },
            services =>
            {
                services.AddRedisLocksWithTestProvider(idempotency: options => options.DefaultPolicy = new IdempotencyPolicy { AtMostOnce = atMostOnce });
                services.AddControllersWithViews().AddApplicationPart(typeof(FormsController).Assembly);
                OnlyPages.Add("/Team")(services);
            },
            onKestrel: true);

        (await SendAsync("stale", "red").GetStatusAsync()).ShouldBe(400);
        using var first = await SendWithNewTokenAsync("red");
        using var second = await SendWithNewTokenAsync("red");

        first.IsSuccessStatusCode.ShouldBeTrue();
        first.IsReplay().ShouldBeFalse();
        second.IsReplay().ShouldBeTrue();
        (await second.Content.ReadAsStringAsync()).ShouldContain("red");
        (await SendWithNewTokenAsync("blue").GetStatusAsync()).ShouldBe(422);

        async Task<HttpResponseMessage> SendWithNewTokenAsync(string team)
        {
            var token = await app.Http.GetStringAsync("token");
            return await SendAsync(token, team);
        }

        Task<HttpResponseMessage> SendAsync(string token, string team)
        {
            HttpContent form = isMultipart
                ? new MultipartFormDataContent { { new StringContent(team), "team" }, { new StringContent(token), TokenField } }
                : new FormUrlEncodedContent([new("team", team), new(TokenField, token)]);
            return app.Http.PostWithKeyAsync(path, form);
        }
    }

    [Theory]
    [InlineData("middleware", 403)]
    [InlineData("lock", 400)]
    [InlineData("binder", 400)]
    [InlineData("filter", 303)]
    [InlineData("forms/tenant", 400)]
    public async Task Request_rejected_for_a_missing_header_runs_when_retried_with_the_header(string path, int status)
    {
        await using var app = await IdempotentApp.StartAsync(
            app =>
            {
                app.Use((context, next) =>
                    context.Request.Path == "/middleware" && !HasTenant(context) ? Results.StatusCode(403).ExecuteAsync(context) : next(context));
                var group = app.MapGroup("").RequireIdempotency();
                group.MapControllers();
                group.MapPost("/middleware", () => "ada");
                group.MapPost("/lock", [Locked("tenant:{header:Tenant}", WhenValueIsMissing = WhenValueIsMissing.Reject)] () => "ada");
                group.MapPost("/binder", ([FromHeader] string tenant) => tenant);
                group.MapPost("/filter", () => "ada").AddEndpointFilter(async (call, next) =>
                {
                    if (HasTenant(call.HttpContext))
                        return await next(call);
                    call.HttpContext.DoNotKeepAnswer();
                    return Results.StatusCode(303);
                });
            },
            services: services => services.AddControllers().AddApplicationPart(typeof(FormsController).Assembly));

        (await app.Http.PostWithKeyAsync(path, content: null).GetStatusAsync()).ShouldBe(status);
        (await app.Http.PostWithKeyAsync(path, content: null, "Tenant: ada").ReadTextAsync()).ShouldBe("ada");

        static bool HasTenant(HttpContext context) => context.Request.Headers.ContainsKey("Tenant");
    }

    [Theory]
    [InlineData("handler")]
    [InlineData("forms/reject")]
    [InlineData("middleware")]
    [InlineData("redirect")]
    [InlineData("not-routed")]
    public async Task Handler_rejections_and_successful_middleware_responses_are_stored(string path)
    {
        var manualEndpoint = new Endpoint(
            context => Results.NotFound().ExecuteAsync(context), new EndpointMetadataCollection(new IdempotentAttribute()), "by hand");
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                // A request that matches no route gets an endpoint that was created manually.
                app.Use((context, next) =>
                {
                    context.SetEndpoint(context.GetEndpoint() ?? manualEndpoint);
                    return next(context);
                });
                app.UseIdempotency();
                app.Use((context, next) => context.Request.Path == "/middleware" ? context.Response.WriteAsync($"Run {++_runs}") : next(context));
                app.MapPost("/handler", ([FromHeader(Name = IdempotentApp.Header)] string key, [FromHeader] string? optional) => Results.BadRequest())
                    .RequireIdempotency();
                app.Use((context, next) => context.Request.Path == "/redirect" ? Results.Redirect("/done").ExecuteAsync(context) : next(context));
                app.MapPost("/middleware", () => "").RequireIdempotency();
                app.MapPost("/redirect", () => "").RequireIdempotency();
                app.MapControllers().RequireIdempotency();
            },
            services => services.AddRedisLocksWithTestProvider().AddControllers().AddApplicationPart(typeof(FormsController).Assembly));

        using var first = await app.Http.PostWithKeyAsync(path, content: null);
        using var second = await app.Http.PostWithKeyAsync(path, content: null);

        second.StatusCode.ShouldBe(first.StatusCode);
        second.IsReplay().ShouldBeTrue();
    }

    [Theory]
    [InlineData("attribute", false)]
    [InlineData("group", false)]
    [InlineData("locked/7", false)]
    [InlineData("attribute", true)]
    public async Task Request_rejected_by_an_endpoint_filter_runs_when_retried(string path, bool writesResponse)
    {
        var isSuspended = true;
        await using var app = await IdempotentApp.StartAsync(app =>
        {
            app.MapPost("/attribute", [Idempotent] () => $"Run {++_runs}").AddEndpointFilter(CheckAccountAsync);
            app.MapPost("/locked/{id}", [Idempotent, Locked("order:{id}")] (int id) => $"Run {++_runs}").AddEndpointFilter(CheckAccountAsync);
            app.MapGroup("").AddEndpointFilter(CheckAccountAsync).RequireIdempotency().MapPost("/group", () => $"Run {++_runs}");
        });

        (await app.Http.PostAsync(path, ["a"]).GetStatusAsync()).ShouldBe(403);
        isSuspended = false;

        (await app.Http.PostAsync(path, ["a"]).ReadTextAsync()).ShouldBe("Run 1");
        (await app.Http.PostAsync(path, ["a"]).ReadTextAsync()).ShouldBe("Run 1");

        async ValueTask<object?> CheckAccountAsync(EndpointFilterInvocationContext call, EndpointFilterDelegate next)
        {
            if (!isSuspended)
                return await next(call);

            var rejection = Results.Text("The account is suspended.", statusCode: 403);
            if (!writesResponse)
                return rejection;

            await rejection.ExecuteAsync(call.HttpContext);
            return Results.Empty;
        }
    }

    [Theory]
    [InlineData("handler-rejects", 403)]
    [InlineData("filter-rejects-after-handler", 403)]
    [InlineData("filter-succeeds", 200)]
    public async Task Response_of_a_filtered_endpoint_is_stored_if_the_work_might_have_been_done(string path, int status)
    {
        await using var app = await IdempotentApp.StartAsync(app =>
        {
            var group = app.MapGroup("").RequireIdempotency();
            group.MapPost("/handler-rejects", () => Results.StatusCode(403)).AddEndpointFilter((call, next) => next(call));
            group.MapPost("/filter-succeeds", () => "handler").AddEndpointFilter((_, _) => ValueTask.FromResult<object?>("filter"));
            group.MapPost("/filter-rejects-after-handler", () => "charged").AddEndpointFilter(async (call, next) =>
            {
                await next(call);
                return Results.StatusCode(403);
            });
        });
        (await app.Http.PostAsync(path, ["a"]).GetStatusAsync()).ShouldBe(status);

        using var retry = await app.Http.PostAsync(path, ["a"]);

        retry.IsReplay().ShouldBeTrue();
    }

    [Fact]
    public async Task Error_page_response_is_not_stored_for_the_idempotency_key()
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.UseStatusCodePagesWithReExecute("/error");
                var group = app.MapGroup("").RequireIdempotency();
                group.MapPost("/", ([FromHeader] string tenant) => Results.NotFound());
                group.Map("/error", (HttpResponse response) => $"Error {response.StatusCode}");
            },
            services => services.AddRedisLocksWithTestProvider());

        (await app.Http.PostWithKeyAsync("", content: null).GetStatusAsync()).ShouldBe(400);
        (await app.Http.PostWithKeyAsync("", content: null, "Tenant: ada").GetStatusAsync()).ShouldBe(404);
    }
}

[ApiController]
[Route("forms")]
public sealed class FormsController : ControllerBase
{
    [HttpPost("join")]
    [ValidateAntiForgeryToken]
    public IActionResult Join([FromForm] string team) => Ok(team);

    [HttpPost("tenant")]
    public IActionResult Show([FromHeader] string tenant) => Ok(tenant);

    [HttpPost("reject")]
    public IActionResult Reject() => BadRequest();
}
