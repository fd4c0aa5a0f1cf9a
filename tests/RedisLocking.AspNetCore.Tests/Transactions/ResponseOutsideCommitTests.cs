using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Transactions;

/// <summary>
/// Verifies that a warning is logged if an idempotent endpoint leaves the transaction to its message, because the response then isn't part of the commit.
/// </summary>
[Tier.Unit]
public sealed class ResponseOutsideCommitTests
{
    [Fact]
    public async Task Idempotent_endpoint_that_only_sends_a_fenced_message_is_logged_once()
    {
        await using var app = await FencedApp.StartAsync(app =>
        {
            app.MapPost("/one", [Idempotent] (HttpRequest request) => SendAsync(request.HttpContext, new Register()));
            app.MapPost("/two", [Idempotent] (HttpRequest request) => SendAsync(request.HttpContext, new Register()));
        });

        // The warning is logged once for each endpoint, although "one" receives two requests.
        foreach (var (path, key) in new[] { ("one", "a"), ("one", "b"), ("two", "c") })
            (await app.Http.PostAsync(path, [key]).GetStatusAsync()).ShouldBe(200);

        var warnings = app.Logs.FromLibrary(LogLevel.Warning).ToList();
        warnings.Select(line => line.Id).ShouldBe([LogEventIds.ResponseStoredOutsideCommit, LogEventIds.ResponseStoredOutsideCommit]);
        warnings[0].Text.ShouldMatch("/one .* Register");
    }

    [Theory]
    [InlineData("the endpoint is fenced")]
    [InlineData("the message is not fenced")]
    [InlineData("the message stores the response")]
    [InlineData("the policy is at most once")]
    [InlineData("the response is not stored")]
    public async Task No_warning_is_logged_if_the_response_does_not_need_the_fenced_commit(string reason)
    {
        await using var app = await FencedApp.StartAsync(app =>
        {
            var endpoint = app.MapPost("/", (HttpContext context, RecordedDatabase database) => reason switch
            {
                "the message is not fenced" => SendAsync(context, new Notify()),
                "the message stores the response" =>
                    SendAsync(context, new Register(), () => context.KeepAnswerAsync(Results.Ok(), response => database.KeepAsync(response).AsTask())),
                "the response is not stored" => SendAsync(context, new Register(), () => Task.FromResult(Results.StatusCode(503))),
                _ => SendAsync(context, new Register()),
            }).RequireIdempotency(new IdempotencyPolicy { AtMostOnce = reason == "the policy is at most once" });
            if (reason == "the endpoint is fenced")
                endpoint.WithMetadata(new FencedAttribute());
        });

        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(reason == "the response is not stored" ? 503 : 200);

        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    private static Task<IResult> SendAsync(HttpContext context, object message, Func<Task<IResult>>? handler = null) =>
        context.RequestServices.GetRequiredService<IMessageLocks>()
            .RunAsync(message, context.RequestServices, _ => handler?.Invoke() ?? Task.FromResult(Results.Ok()));

    [Locked("user"), Fenced]
    private sealed record Register;

    [Locked("user")]
    private sealed record Notify;
}
