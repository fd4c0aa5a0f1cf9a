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

/// <summary>Tests idempotent form posts. The form is part of the request's digest, even if other middleware has read it first.</summary>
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
    public async Task Form_is_compared_if_middleware_replaces_the_buffered_body_and_reads_the_form()
    {
        var runs = 0;
        await using var app = await TestApp.StartAsync(app =>
        {
            // Request decompression also replaces the body with a stream that can't be rewound.
            app.Use((context, next) =>
            {
                context.Request.Body = PipeReader.Create(context.Request.Body).AsStream();
                return ReadFormAsync(context, next);
            });
            app.MapPost("/", () => $"Run {++runs}").RequireIdempotency();
        });

        (await SendAsync(app, "ada").ReadTextAsync()).ShouldBe("Run 1");
        (await SendAsync(app, "ada").ReadTextAsync()).ShouldBe("Run 1");
        (await SendAsync(app, "bob").GetStatusAsync()).ShouldBe(422);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Form_that_is_read_before_routing_is_compared(bool enablesBuffering)
    {
        var runs = 0;
        await using var app = await TestApp.StartAsync(app =>
        {
            app.Use((context, next) =>
            {
                if (enablesBuffering)
                    context.Request.EnableBuffering();
                return ReadFormAsync(context, next);
            });
            app.UseRouting();
            app.MapPost("/", ([FromForm] string name) => $"{name} {++runs}").DisableAntiforgery().RequireIdempotency();
        });

        (await SendAsync(app, "ada").ReadTextAsync()).ShouldBe("ada 1");
        (await SendAsync(app, "ada", token: "renewed").ReadTextAsync()).ShouldBe("ada 1");
        (await SendAsync(app, "bob").GetStatusAsync()).ShouldBe(422);
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    [Fact]
    public async Task Files_of_a_form_that_is_read_before_routing_are_compared_and_remain_readable()
    {
        var runs = 0;
        await using var app = await TestApp.StartAsync(app =>
        {
            app.Use(ReadFormAsync);
            app.UseRouting();
            app.MapPost("/", async (IFormFile file) =>
            {
                using var reader = new StreamReader(file.OpenReadStream());
                return $"{await reader.ReadToEndAsync()} {++runs}";
            }).DisableAntiforgery().RequireIdempotency();
        });

        (await UploadAsync("ada").ReadTextAsync()).ShouldBe("ada 1");
        (await UploadAsync("ada").ReadTextAsync()).ShouldBe("ada 1");
        (await UploadAsync("bob").GetStatusAsync()).ShouldBe(422);

        Task<HttpResponseMessage> UploadAsync(string text) =>
            app.Http.PostWithKeyAsync("", new MultipartFormDataContent { { new StringContent(text), "file", "name.txt" } });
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
