using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests which responses are stored, and what a duplicate request receives.</summary>
[Tier.Unit]
public sealed class ReplayTests
{
    private static readonly byte[] Bytes64K = [.. Enumerable.Range(0, 64 * 1024).Select(index => (byte)(index * 31))];

    [Theory]
    [InlineData("json", 1)]
    [InlineData("json", 2)]
    [InlineData("text", 1)]
    [InlineData("text", 2)]
    [InlineData("empty", 1)]
    [InlineData("empty", 2)]
    [InlineData("bytes", 1)]
    [InlineData("bytes", 2)]
    [InlineData("no-content", 1)]
    [InlineData("no-content", 2)]
    [InlineData("rejection", 1)]
    [InlineData("redirect", 1)]
    [InlineData("late-header", 2)]
    [InlineData("disposed", 1)]
    public async Task Replay_is_identical_to_the_first_response(string path, int httpVersion)
    {
        var runs = 0;
        await using var app = await StartAsync(() => ++runs, httpVersion);
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            BaseAddress = app.Address,
            DefaultRequestVersion = httpVersion == 1 ? HttpVersion.Version11 : HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

        using var first = await http.PostAsync(path, ["a"]);
        using var second = await http.PostAsync(path, ["a"]);

        runs.ShouldBe(1);
        first.IsReplay().ShouldBeFalse();
        second.IsReplay().ShouldBeTrue();
        second.StatusCode.ShouldBe(first.StatusCode);
        (await second.Content.ReadAsByteArrayAsync()).ShouldBe(await first.Content.ReadAsByteArrayAsync());
        GetComparableHeaders(second).ShouldBe(GetComparableHeaders(first));
        if (path == "bytes")
            (await second.Content.ReadAsByteArrayAsync()).ShouldBe(Bytes64K);
    }

    [Fact]
    public async Task Replay_omits_cookies_unless_the_policy_stores_them()
    {
        await using var app = await IdempotentApp.StartAsync(app =>
        {
            app.MapPost("/default", SignIn).RequireIdempotency();
            app.MapPost("/kept", SignIn).RequireIdempotency(new IdempotencyPolicy { ExcludedHeaders = [] });
        });

        foreach (var path in new[] { "default", "kept" })
        {
            using var first = await app.Http.PostAsync(path, ["a"]);
            using var second = await app.Http.PostAsync(path, ["a"]);
            first.Headers.Contains("Set-Cookie").ShouldBeTrue();
            second.IsReplay().ShouldBeTrue();
            second.Headers.Contains("Set-Cookie").ShouldBe(path == "kept");
        }

        static void SignIn(HttpContext context) => context.Response.Cookies.Append("session", "s3cret");
    }

    [Theory]
    [InlineData(500, false)]
    [InlineData(503, false)]
    [InlineData(408, false)]
    [InlineData(409, false)]
    [InlineData(429, false)]
    [InlineData(499, false)]
    [InlineData(401, false)]
    [InlineData(200, true)]
    [InlineData(302, true)]
    [InlineData(400, true)]
    [InlineData(403, true)]
    [InlineData(404, true)]
    public async Task Only_responses_with_a_final_status_are_stored(int status, bool isStored)
    {
        var runs = 0;
        await using var app = await IdempotentApp.StartAsync(app => app.MapPost("/", () => Results.Text($"{++runs}", statusCode: status)).RequireIdempotency());

        using var first = await app.Http.PostAsync("", ["a"]);
        using var second = await app.Http.PostAsync("", ["a"]);

        ((int)second.StatusCode).ShouldBe(status);
        second.IsReplay().ShouldBe(isStored);
        runs.ShouldBe(isStored ? 1 : 2);
    }

    [Fact]
    public async Task KeepStatus_can_exclude_a_status_but_cannot_include_a_non_final_one()
    {
        var runs = 0;
        await using var app = await IdempotentApp.StartAsync(app => app.MapPost("/{status}", (int status) => Results.Text($"{++runs}", statusCode: status))
            .RequireIdempotency(new IdempotencyPolicy { KeepStatus = status => status != 404 }));

        foreach (var status in new[] { 404, 500, 409 })
        {
            using var first = await app.Http.PostAsync($"{status}", [$"{status}"]);
            using var second = await app.Http.PostAsync($"{status}", [$"{status}"]);
            second.IsReplay().ShouldBeFalse();
        }

        runs.ShouldBe(6); // Two runs for each status.
    }

    [Fact]
    public async Task Idempotency_lock_is_released_when_KeepStatus_throws()
    {
        await using var app = await IdempotentApp.StartAsync(app => app.MapPost("/", () => "")
            .RequireIdempotency(new IdempotencyPolicy { KeepStatus = _ => throw new InvalidOperationException("The policy fails.") }));

        // The second request reaches KeepStatus only if the first has released the key's lock.
        for (var run = 1; run <= 2; run++)
            (await Should.ThrowAsync<InvalidOperationException>(() => app.Http.PostAsync("", ["a"]))).Message.ShouldBe("The policy fails.");
        app.Locks.Released.ShouldBe(2);
    }

    [Fact]
    public async Task Oversized_or_streamed_response_is_sent_and_a_retry_returns_410()
    {
        const int largeLength = ushort.MaxValue;
        var runs = 0;
        await using var app = await IdempotentApp.StartAsync(
            app =>
            {
                app.MapPost("/large", () =>
                {
                    runs++;
                    return Results.Bytes(new byte[largeLength]);
                }).RequireIdempotency(new IdempotencyPolicy { MaxAnswerBytes = largeLength - 1 });
                app.MapPost("/events", () => TypedResults.ServerSentEvents(StreamEventsAsync())).RequireIdempotency();
            },
            onKestrel: true);

        foreach (var (path, length) in new[] { ("large", largeLength), ("events", "data: 1\n\ndata: 2\n\n".Length) })
        {
            runs = 0;
            using var first = await app.Http.PostAsync(path, ["a"]);
            (await first.Content.ReadAsByteArrayAsync()).Length.ShouldBe(length);
            using var second = await app.Http.PostAsync(path, ["a"]);
            await second.ShouldBeProblemAsync(HttpStatusCode.Gone);
            runs.ShouldBe(1);
        }

        async IAsyncEnumerable<string> StreamEventsAsync()
        {
            runs++;
            yield return "1";
            await Task.Yield();
            yield return "2";
        }
    }

    private static Task<TestApp> StartAsync(Func<int> recordRun, int httpVersion) => IdempotentApp.StartAsync(
        app =>
        {
            var group = app.MapGroup("").RequireIdempotency();
            group.MapPost("/json", () => Results.Created($"/users/{recordRun()}", new { Id = 7, Name = "Zoë" }));
            group.MapPost("/text", () => $"Run {recordRun()}");
            group.MapPost("/empty", () => Results.StatusCode(recordRun() == 1 ? 200 : 500));
            group.MapPost("/bytes", () => Results.Bytes(recordRun() == 1 ? Bytes64K : []));
            group.MapPost("/no-content", () => recordRun() == 1 ? Results.NoContent() : Results.Ok());
            group.MapPost("/rejection", () => Results.Problem($"Run {recordRun()}", statusCode: 422));
            group.MapPost("/redirect", () => Results.Redirect($"/runs/{recordRun()}"));
            group.MapPost("/disposed", async (HttpContext context) =>
            {
                await using var writer = new StreamWriter(context.Response.Body);
                await writer.WriteAsync($"Run {recordRun()}");
            });
            group.MapPost("/late-header", (HttpContext context) =>
            {
                context.Response.OnStarting(() =>
                {
                    context.Response.Headers["X-Late"] = new[] { "1", $"{recordRun()}" };
                    return Task.CompletedTask;
                });
                return "late";
            });
        },
        services: services => services.Configure<KestrelServerOptions>(kestrel =>
            kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Protocols = httpVersion == 1 ? HttpProtocols.Http1 : HttpProtocols.Http2)),
        onKestrel: true);

    private static IEnumerable<string> GetComparableHeaders(HttpResponseMessage response) =>
        response.Headers.Concat(response.Content.Headers).Where(header => header.Key.ToUpperInvariant() is not ("DATE" or "IDEMPOTENT-REPLAYED"))
            .Select(header => $"{header.Key}: {string.Join(" | ", header.Value)}").Order(StringComparer.Ordinal);
}
