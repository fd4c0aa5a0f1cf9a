using System.Net;
using Microsoft.AspNetCore.Builder;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Responses;

/// <summary>Compares the response of an idempotent endpoint with that of a plain endpoint, for each way to write it.</summary>
[Tier.Unit]
public sealed class CapturedResponseTests
{
    public static TheoryData<string> Writers => [.. ResponseWriters.Handlers.Keys];

    [Theory]
    [MemberData(nameof(Writers))]
    public async Task Response_is_unchanged_and_is_replayed_unless_it_is_too_large(string writer)
    {
        await using var app = await IdempotentApp.StartAsync(
            app =>
            {
                app.MapPost("/plain", ResponseWriters.Handlers[writer]);
                app.MapPost("/idempotent", ResponseWriters.Handlers[writer]).RequireIdempotency();
            },
            onKestrel: true);

        var expected = await PostAsync(app.Http, "/plain");
        var first = await PostAsync(app.Http, "/idempotent");
        var duplicate = await PostAsync(app.Http, "/idempotent");

        first.ShouldBe(expected);
        if (expected.Body.Length > new IdempotencyPolicy().MaxAnswerBytes)
            duplicate.Status.ShouldBe(HttpStatusCode.Gone);
        else
            duplicate.ShouldBe(expected with { IsReplay = true });
    }

    private static async Task<Response> PostAsync(HttpClient http, string path)
    {
        using var response = await http.PostAsync(path, ["a"]).WithTestTimeout();
        var body = await response.Content.ReadAsStringAsync();
        return new Response(response.StatusCode, response.Content.Headers.ContentType?.ToString(), body, response.IsReplay());
    }

    private sealed record Response(HttpStatusCode Status, string? ContentType, string Body, bool IsReplay);
}
