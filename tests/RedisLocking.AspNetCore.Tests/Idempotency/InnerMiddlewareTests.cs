using System.IO.Compression;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests that a buffered response behaves like a web server's response for middleware that runs after <c>UseIdempotency</c>.</summary>
[Tier.Unit]
public sealed class InnerMiddlewareTests
{
    private int _runs;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Error_handler_does_not_append_to_a_partial_response(bool checksHasStarted)
    {
        await using var app = await IdempotentApp.StartAsync(
            app =>
            {
                app.UseIdempotency().Use(async (context, next) =>
                {
                    try
                    {
                        await next(context);
                    }
                    catch (FormatException) when (!checksHasStarted || !context.Response.HasStarted)
                    {
                        await Results.BadRequest("bad row").ExecuteAsync(context);
                    }
                });
                app.MapPost("/", [Idempotent] async (HttpResponse response) =>
                {
                    await response.WriteAsync("[0,1,2");
                    _runs++;
                    if (_runs == 1)
                        throw new FormatException();

                    await response.WriteAsync("]");
                });
            },
            onKestrel: true);

        using var failed = await app.Http.PostAsync("", ["a"]);

        ((int)failed.StatusCode).ShouldBe(500);
        (await failed.Content.ReadAsStringAsync()).ShouldBe("");
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("[0,1,2]");
    }

    [Fact]
    public async Task Error_response_includes_headers_from_OnStarting_callbacks()
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.UseExceptionHandler().UseIdempotency().UseCors(cors => cors.AllowAnyOrigin());
                app.MapPost("/", [Idempotent] string () => throw new FormatException());
            },
            services => services.AddRedisLocksWithTestProvider().AddCors().AddProblemDetails());

        using var failed = await app.Http.PostWithKeyAsync("", content: null, "Origin: https://shop.test");

        ((int)failed.StatusCode).ShouldBe(500);
        failed.Headers.GetValues("Access-Control-Allow-Origin").Single().ShouldBe("*");
    }

    [Theory]
    [InlineData("br", "identity", "")]
    [InlineData("br", "gzip", "")]
    [InlineData("br", "br;q=0, *", "")]
    [InlineData("zstd", "gzip", "")]
    [InlineData("gzip", null, "")]
    [InlineData("gzip", "br, GZIP", "gzip")]
    [InlineData("gzip", "*", "gzip")]
    public async Task Replay_uses_a_content_encoding_that_the_client_accepts(string firstAccepted, string? replayAccepted, string expectedEncoding)
    {
        await using var app = await IdempotentApp.StartAsync(
            app =>
            {
                app.UseIdempotency().UseResponseCompression();
                app.MapPost("/", [Idempotent] () => new { Run = ++_runs });
            },
            services: services => services.AddResponseCompression());

        using var compressed = await app.Http.PostWithKeyAsync("", content: null, $"Accept-Encoding: {firstAccepted}");
        using var replay = await app.Http.PostWithKeyAsync("", content: null, replayAccepted is null ? [] : [$"Accept-Encoding: {replayAccepted}"]);

        compressed.Content.Headers.ContentEncoding.ShouldBe([firstAccepted]);
        string.Concat(replay.Content.Headers.ContentEncoding).ShouldBe(expectedEncoding);
        var body = await replay.Content.ReadAsStreamAsync();
        using var reader = new StreamReader(expectedEncoding == "gzip" ? new GZipStream(body, CompressionMode.Decompress) : body);
        (await reader.ReadToEndAsync()).ShouldBe("""{"run":1}""");
    }

    [Fact]
    public async Task Replay_returns_406_when_the_encoding_is_unaccepted_and_cannot_be_decoded()
    {
        await using var app = await IdempotentApp.StartAsync(app => app.MapPost("/", [Idempotent] (HttpResponse response) =>
        {
            response.Headers.ContentEncoding = "compress";
            return $"Run {++_runs}";
        }));

        (await app.Http.PostWithKeyAsync("", content: null, "Accept-Encoding: compress").ReadTextAsync()).ShouldBe("Run 1");
        (await app.Http.PostWithKeyAsync("", content: null, "Accept-Encoding: gzip").GetStatusAsync()).ShouldBe(406);

        // The 406 doesn't affect the stored response.
        (await app.Http.PostWithKeyAsync("", content: null, "Accept-Encoding: compress").ReadTextAsync()).ShouldBe("Run 1");
    }
}
