using System.Net;
using Microsoft.AspNetCore.Builder;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Rejections;

/// <summary>Verifies that the format of a rejection follows the <c>Accept</c> header.</summary>
[Tier.Unit]
public sealed class AcceptedContentTests
{
    private const string BrowserAcceptHeader = "text/html,application/xhtml+xml,application/xml;q=0.9,image/webp,*/*;q=0.8";

    [Theory]
    [InlineData(BrowserAcceptHeader, "text/html")]
    [InlineData("text/html, */*; q=0.01", "text/html")]
    [InlineData("application/json;q=0.5, text/html", "text/html")]
    [InlineData(null, "application/problem+json")]
    [InlineData("*/*", "application/problem+json")]
    [InlineData("application/json, text/html", "application/problem+json")]
    [InlineData("text/html;q=0, application/problem+json", "application/problem+json")]
    [InlineData("text/event-stream", "application/problem+json")]
    [InlineData("no media type", "application/problem+json")]
    public async Task Rejection_is_HTML_for_browsers_and_problem_details_for_other_clients(string? accept, string expected)
    {
        await using var app = await StartAsync();

        using var response = await PostAsync(app, accept);

        response.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        response.Content.Headers.ContentType!.MediaType.ShouldBe(expected);
        (await response.Content.ReadAsStringAsync()).ShouldContain("Another request is being processed");
        response.Headers.RetryAfter!.Delta.ShouldBe(TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task Custom_problem_title_is_HTML_encoded_in_the_error_page()
    {
        await using var app = await StartAsync(locking => locking.OnRejected = (rejected, _) =>
        {
            rejected.ProblemDetails.Title = "<script>alert(1)</script>";
            return ValueTask.CompletedTask;
        });

        using var response = await PostAsync(app, BrowserAcceptHeader);

        (await response.Content.ReadAsStringAsync()).ShouldContain("<h1>&lt;script&gt;alert(1)&lt;/script&gt;</h1>");
    }

    [Fact]
    public async Task Browser_receives_the_status_code_page_of_the_application()
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.UseStatusCodePagesWithReExecute("/error/{0}");
                app.UseRouting();
                app.UseLocking();
                app.MapPost("/orders/{id}", () => "").RequireLock("order:{id}");
                app.Map("/error/{status}", (int status) => $"The shop's page for {status}");
            },
            services => services.AddRedisLocksWithTestProvider());
        await using var held = await app.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero);

        using var response = await PostAsync(app, BrowserAcceptHeader);
        using var jsonResponse = await PostAsync(app, "application/json");

        response.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await response.Content.ReadAsStringAsync()).ShouldBe("The shop's page for 409");
        await jsonResponse.ShouldBeProblemAsync(HttpStatusCode.Conflict);
    }

    private static async Task<TestApp> StartAsync(Action<LockingOptions>? locking = null)
    {
        var app = await TestApp.StartAsync(app => app.MapPost("/orders/{id}", () => "").RequireLock("order:{id}"), locking);

        // The lease isn't needed, because the lock stays held until the application is disposed.
        _ = await app.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero);
        return app;
    }

    private static async Task<HttpResponseMessage> PostAsync(TestApp app, string? accept)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "orders/7");
        if (accept is not null)
            request.Headers.TryAddWithoutValidation("Accept", accept);
        return await app.Http.SendAsync(request);
    }
}
