using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests idempotent form posts. The form is part of the request's digest, so the middleware must read it first.</summary>
[Tier.Unit]
public sealed class FormTests
{
    [Fact]
    public async Task Duplicate_form_is_replayed_and_a_changed_form_returns_422()
    {
        var runs = 0;
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.UseIdempotency();
                app.UseAntiforgery();
                app.MapGet("/token", (HttpContext context, IAntiforgery antiforgery) => antiforgery.GetAndStoreTokens(context).RequestToken);
                app.MapPost("/", ([FromForm] string name) => $"{name} {++runs}").RequireIdempotency();
            },
            services => services.AddRedisLocksWithTestProvider().AddAntiforgery());
        using var page = await app.Http.GetAsync("token");
        var cookie = page.Headers.GetValues("Set-Cookie").Single().Split(';')[0];
        var token = await page.Content.ReadAsStringAsync();

        (await SendAsync(app, "ada", token, cookie).ReadTextAsync()).ShouldBe("ada 1");
        (await SendAsync(app, "ada", token, cookie).ReadTextAsync()).ShouldBe("ada 1");

        using var different = await SendAsync(app, "bob", token, cookie);
        await different.ShouldBeProblemAsync(HttpStatusCode.UnprocessableEntity);
    }

    [Fact]
    public async Task Duplicate_form_is_replayed_if_middleware_reads_it_after_routing()
    {
        var runs = 0;
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.Use(ReadFormAsync);
                app.UseIdempotency();
                app.MapPost("/", ([FromForm] string name) => $"{name} {++runs}").DisableAntiforgery().RequireIdempotency();
            },
            services => services.AddRedisLocksWithTestProvider());

        (await SendAsync(app, "ada").ReadTextAsync()).ShouldBe("ada 1");
        (await SendAsync(app, "ada").ReadTextAsync()).ShouldBe("ada 1");

        using var different = await SendAsync(app, "bob");
        await different.ShouldBeProblemAsync(HttpStatusCode.UnprocessableEntity);
    }

    [Fact]
    public async Task Idempotent_endpoint_throws_if_middleware_replaces_the_buffered_body_and_reads_the_form()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            // Request decompression also replaces the body with a stream that can't be rewound.
            app.Use((context, next) =>
            {
                context.Request.Body = PipeReader.Create(context.Request.Body).AsStream();
                return ReadFormAsync(context, next);
            });
            app.MapPost("/", () => "").RequireIdempotency();
        });

        (await Should.ThrowAsync<InvalidOperationException>(() => SendAsync(app, "ada")))
            .Message.ShouldContain("Call app.UseIdempotency() before app.UseAntiforgery()");
    }

    [Theory]
    [InlineData(false, HttpStatusCode.OK, 1)]
    [InlineData(true, HttpStatusCode.UnprocessableEntity, 0)]
    public async Task Warning_is_logged_once_if_a_form_is_read_before_routing_without_buffering(
        bool enablesBuffering, HttpStatusCode statusForOtherForm, int expectedWarnings)
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.Use((context, next) =>
                {
                    if (enablesBuffering)
                        context.Request.EnableBuffering();
                    return ReadFormAsync(context, next);
                });
                app.UseRouting();
                app.MapPost("/", ([FromForm] string name) => name).DisableAntiforgery().RequireIdempotency();
            },
            services => services.AddRedisLocksWithTestProvider());

        (await SendAsync(app, "ada").ReadTextAsync()).ShouldBe("ada");
        using var different = await SendAsync(app, "bob");

        different.StatusCode.ShouldBe(statusForOtherForm);
        app.Logs.FromLibrary(LogLevel.Warning).Count(entry => entry.Text.Contains("EnableBuffering", StringComparison.Ordinal)).ShouldBe(expectedWarnings);
    }

    private static async Task ReadFormAsync(HttpContext context, RequestDelegate next)
    {
        await context.Request.ReadFormAsync();
        await next(context);
    }

    private static Task<HttpResponseMessage> SendAsync(TestApp app, string name, string token = "wrong", string cookie = "no=token")
    {
        var form = new FormUrlEncodedContent([new("name", name), new("__RequestVerificationToken", token)]);
        var request = new HttpRequestMessage(HttpMethod.Post, "") { Content = form };
        request.Headers.Add(IdempotentApp.Header, "a");
        request.Headers.Add("Cookie", cookie);
        return app.Http.SendAsync(request);
    }
}
