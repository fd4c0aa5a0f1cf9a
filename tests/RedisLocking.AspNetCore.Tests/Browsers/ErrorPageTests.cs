using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Browsers;

/// <summary>Tests the status code and the page that a browser receives for a rejection, with different error page configurations.</summary>
[Tier.Unit]
public sealed class ErrorPageTests
{
    private const string ApplicationPage = "The application's page";

    private static readonly Dictionary<string, Action<WebApplication>> ErrorPageSetups = new()
    {
        ["none"] = _ => { },
        ["any method"] = app => UseErrorPage(app).Map("/error", () => ApplicationPage),
        ["GET only"] = app => UseErrorPage(app).MapGet("/error", () => ApplicationPage),
        ["missing"] = app => UseErrorPage(app),
        ["rejects POST"] = app => UseErrorPage(app).Map("/error", () => Results.BadRequest()),
        ["catch-all 404"] = app => UseErrorPage(app).MapFallback(() => Results.Text(ApplicationPage, statusCode: 404)),
        ["exception handler first"] = app => UseErrorPage((WebApplication)app.UseExceptionHandler("/error")).MapGet("/error", () => ApplicationPage),
        ["exception handler last"] = app => ((WebApplication)UseErrorPage(app).UseExceptionHandler("/error")).MapGet("/error", () => ApplicationPage),
    };

    public static TheoryData<string> Setups => [.. ErrorPageSetups.Keys];

    [Theory]
    [MemberData(nameof(Setups))]
    public async Task A_rejected_form_post_receives_409_or_503_with_a_body(string setup)
    {
        await using var app = await StartAsync(ErrorPageSetups[setup]);

        foreach (var (path, status) in new[] { ("attribute", 409), ("conflict-in-code", 409), ("lost-in-code", 503) })
        {
            using var response = await PostAsync(app, path);

            ((int)response.StatusCode).ShouldBe(status, path);
            response.Headers.RetryAfter.ShouldNotBeNull(path);
            response.Content.Headers.Allow.ShouldBeEmpty(path);
            var showsApplicationPage = path == "attribute" && setup is "any method" or "catch-all 404";
            (await response.Content.ReadAsStringAsync()).ShouldContain(showsApplicationPage ? ApplicationPage : "Try again in a moment.", customMessage: path);
        }
    }

    [Fact]
    public async Task A_lock_conflict_of_an_idempotent_request_keeps_its_status_if_the_error_page_returns_404()
    {
        await using var app = await StartAsync(ErrorPageSetups["catch-all 404"]);
        app.Http.DefaultRequestHeaders.Add("Idempotency-Key", "a");

        using var response = await PostAsync(app, "idempotent");

        ((int)response.StatusCode).ShouldBe(409);
        (await response.Content.ReadAsStringAsync()).ShouldBe(ApplicationPage);
    }

    [Fact]
    public async Task An_empty_error_response_of_the_application_is_not_changed()
    {
        await using var app = await StartAsync(ErrorPageSetups["GET only"]);

        using var response = await PostAsync(app, "application-conflict");

        // The empty 409 is re-executed as a POST to the error page, which accepts only GET.
        ((int)response.StatusCode).ShouldBe(405);
        (await response.Content.ReadAsStringAsync()).ShouldBe("");
    }

    [Fact]
    public async Task A_redirect_to_the_error_page_is_not_changed()
    {
        await using var app = await StartAsync(app => app.UseStatusCodePagesWithRedirects("/error/{0}"));

        using var response = await PostAsync(app, "attribute");

        ((int)response.StatusCode).ShouldBe(302);
        (response.Headers.Location?.OriginalString).ShouldBe("/error/409");
    }

    private static WebApplication UseErrorPage(WebApplication app) => (WebApplication)app.UseStatusCodePagesWithReExecute("/error");

    private static async Task<TestApp> StartAsync(Action<WebApplication> addErrorPages)
    {
        var app = await TestApp.StartAsync(
            app =>
            {
                addErrorPages(app);
                app.MapPost("/attribute", () => "").RequireLock("order");
                app.MapPost("/idempotent", () => "").RequireLock("order").RequireIdempotency();
                app.MapPost("/conflict-in-code", string () => throw new LockConflictException("order", TimeSpan.Zero, TimeSpan.FromSeconds(1)));
                app.MapPost("/lost-in-code", string () => throw new LockLostException("order", "The lease was lost.", innerException: null));
                app.MapPost("/application-conflict", () => Results.Conflict());
            });

        // The lease isn't needed, because the lock stays held until the application is disposed.
        _ = await app.Locks.Mutex("order").AcquireAsync(TimeSpan.Zero);
        return app;
    }

    private static async Task<HttpResponseMessage> PostAsync(TestApp app, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Headers = { { "Accept", "text/html,*/*;q=0.8" } } };
        return await app.Http.SendAsync(request);
    }
}
