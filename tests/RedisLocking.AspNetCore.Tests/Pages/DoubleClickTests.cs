using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Values;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>Tests forms that use their antiforgery token as the idempotency key.</summary>
[Tier.Unit]
public sealed class DoubleClickTests
{
    private static readonly IdempotencyPolicy TokenAsKey = new() { Key = "{form:__RequestVerificationToken}", Wait = Timeout.InfiniteTimeSpan };

    [Fact]
    public async Task The_second_click_gets_the_redirect_and_the_cookie_of_the_first()
    {
        await using var app = await StartAsync(TokenAsKey);
        var form = await BrowserForm.OpenAsync(app, "join");
        var seen = app.Services.GetRequiredService<SeenValue>();
        Task<HttpResponseMessage>? second = null;
        seen.DuringHandler = () =>
        {
            second = form.SendAsync("ann");
            return Task.CompletedTask;
        };

        using var first = await form.SendAsync("ann");
        using var duplicate = await second!;

        duplicate.StatusCode.ShouldBe(HttpStatusCode.Redirect);
        duplicate.Headers.Location.ShouldBe(first.Headers.Location);
        IsReplay(duplicate).ShouldBeTrue();
        duplicate.Headers.GetValues("Set-Cookie").ShouldBe(first.Headers.GetValues("Set-Cookie"));
    }

    [Fact]
    public async Task Replayed_form_has_no_cookie_if_the_policy_excludes_it()
    {
        await using var app = await StartAsync(TokenAsKey with { ExcludedHeaders = ["Set-Cookie"] });
        var form = await BrowserForm.OpenAsync(app, "join");
        await form.SendAsync("ann");

        using var duplicate = await form.SendAsync("ann");

        IsReplay(duplicate).ShouldBeTrue();
        duplicate.Headers.Contains("Set-Cookie").ShouldBeFalse();
    }

    [Fact]
    public async Task A_corrected_form_is_a_new_request()
    {
        await using var app = await StartAsync(TokenAsKey);
        var form = await BrowserForm.OpenAsync(app, "join");
        await form.SendAsync("ann");

        (await form.SendAsync("anna")).StatusCode.ShouldBe(HttpStatusCode.Redirect);
        app.Services.GetRequiredService<SeenValue>().Value.ShouldBe("anna");
    }

    [Fact]
    public async Task Another_browser_receives_neither_the_stored_response_nor_its_cookie()
    {
        await using var app = await StartAsync(TokenAsKey);
        var form = await BrowserForm.OpenAsync(app, "join");
        var other = await BrowserForm.OpenAsync(app, "join");
        await form.SendAsync("ann");

        using var duplicate = await (form with { Cookie = other.Cookie }).SendAsync("ann");

        duplicate.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        duplicate.Headers.Contains("Set-Cookie").ShouldBeFalse();
    }

    [Fact]
    public async Task A_Blazor_form_is_replayed_although_antiforgery_has_read_it()
    {
        await using var app = await TestApp.StartBareAsync(
            app => ((WebApplication)app.UseAntiforgery()).MapRazorComponents<Club>().ForRoute("/club").RequireIdempotency(TokenAsKey),
            services => services.AddRedisLocksWithTestProvider().AddRazorComponents());
        var form = await BrowserForm.OpenAsync(app, "club");
        await form.SendAsync("chess");

        using var duplicate = await form.SendAsync("chess");

        IsReplay(duplicate).ShouldBeTrue();
        (await duplicate.Content.ReadAsStringAsync()).ShouldContain("chess under club:chess");
    }

    [Fact]
    [Tier.System]
    public async Task Blazor_form_with_streaming_rendering_is_replayed()
    {
        await using var app = await TestApp.StartBareAsync(
            app => ((WebApplication)app.UseAntiforgery()).MapRazorComponents<Streamed>().ForRoute("/streamed").RequireIdempotency(TokenAsKey),
            services => services.AddRedisLocksWithTestProvider().AddSingleton<SeenValue>().AddRazorComponents());
        var form = await BrowserForm.OpenAsync(app, "streamed");

        // The delay keeps the handler pending, so that the page is streamed in multiple parts.
        app.Services.GetRequiredService<SeenValue>().DuringHandler = () => Task.Delay(50);
        var firstBody = await (await form.SendAsync("")).Content.ReadAsStringAsync();

        using var duplicate = await form.SendAsync("");

        IsReplay(duplicate).ShouldBeTrue();
        (await duplicate.Content.ReadAsStringAsync()).ShouldBe(firstBody);
        firstBody.ShouldContain("joined");
    }

    [Fact]
    public async Task A_replay_has_the_content_security_policy_of_its_body()
    {
        var nonce = 0;
        await using var app = await StartAsync(TokenAsKey, app => app.Use((context, next) =>
        {
            nonce++;
            context.Response.Headers.ContentSecurityPolicy = $"script-src 'nonce-{nonce}'";
            return next(context);
        }));
        var form = await BrowserForm.OpenAsync(app, "join");
        await form.SendAsync("ann");

        // The requests that open the form, submit it, and duplicate it have the nonces 1, 2, and 3.
        (await form.SendAsync("ann")).Headers.GetValues("Content-Security-Policy").ShouldBe(["script-src 'nonce-2'"]);
    }

    [Fact]
    public async Task Form_above_MaxRequestBytes_returns_413_and_logs_the_option()
    {
        await using var app = await StartAsync(TokenAsKey with { MaxRequestBytes = 10 });

        var form = await BrowserForm.OpenAsync(app, "join");
        using var response = await form.SendAsync("ann");

        response.StatusCode.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
        app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Text.ShouldContain("MaxRequestBytes, which is 10");
    }

    private static bool IsReplay(HttpResponseMessage response) => response.Headers.Contains("Idempotent-Replayed");

    private static Task<TestApp> StartAsync(IdempotencyPolicy policy, Action<WebApplication>? pipeline = null) => TestApp.StartBareAsync(
        app =>
        {
            pipeline?.Invoke(app);
            app.MapRazorPages().RequireIdempotency(policy);
        },
        services => OnlyPages.Add("/Join")(services.AddRedisLocksWithTestProvider().AddSingleton<SeenValue>()));
}
