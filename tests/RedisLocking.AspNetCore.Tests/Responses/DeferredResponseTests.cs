using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Responses;

/// <summary>
/// Tests that a client with a complete response never conflicts with its own lock. However the response is written, its end is sent only after the
/// release, and streamed data is still sent while the lock is held.
/// </summary>
[Tier.Unit]
public sealed class DeferredResponseTests
{
    private static readonly string[] HttpVersions = ["1.1", "2.0"];

    public static TheoryData<string, string> Writers =>
        new(ResponseWriters.Handlers.Keys.SelectMany(writer => HttpVersions.Select(version => (writer, version))));

    [Theory]
    [Tier.System]
    [MemberData(nameof(Writers))]
    public async Task End_of_the_response_is_sent_after_the_lock_release(string writer, string version)
    {
        var release = new TaskCompletionSource();
        await using var app = await StartAsync(writer, version, locked: true);
        await using var unlocked = await StartAsync(writer, version, locked: false);
        app.Locks.ReleaseGate = release.Task;

        var response = ReadAsync(app.Http, HttpMethod.Get, version);
        await app.Locks.ReleaseStarted.WithTestTimeout();
        await Task.Delay(50); // Gives data that isn't deferred time to arrive. A busy machine only weakens the test.
        response.IsCompleted.ShouldBeFalse();
        release.SetResult();

        (await response.WithTestTimeout()).ShouldBe(await ReadAsync(unlocked.Http, HttpMethod.Get, version).WithTestTimeout());
    }

    [Theory]
    [Tier.System]
    [MemberData(nameof(Writers))]
    public async Task Headers_of_a_response_without_a_body_are_sent_after_the_lock_release(string writer, string version)
    {
        var release = new TaskCompletionSource();
        await using var app = await StartAsync(writer, version, locked: true);
        app.Locks.ReleaseGate = release.Task;

        var response = ReadAsync(app.Http, HttpMethod.Head, version);
        await app.Locks.ReleaseStarted.WithTestTimeout();
        await Task.Delay(50); // Gives data that isn't deferred time to arrive.
        response.IsCompleted.ShouldBeFalse();
        release.SetResult();

        (await response.WithTestTimeout()).Body.ShouldBe("");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Data_flushed_before_the_end_is_sent_while_the_lock_is_held(bool hasLength)
    {
        var resume = new TaskCompletionSource();
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/", async (HttpContext context) =>
            {
                if (hasLength)
                    context.Response.ContentLength = 9;
                await context.Response.WriteAsync("some ");
                await context.Response.Body.FlushAsync();
                await resume.Task;
                await context.Response.WriteAsync("text");
            }).RequireLock("a"),
            onKestrel: true);

        using var response = await app.Http.GetAsync("", HttpCompletionOption.ResponseHeadersRead).WithTestTimeout();
        await using var body = await response.Content.ReadAsStreamAsync();
        var first = new byte[5];
        await body.ReadExactlyAsync(first).AsTask().WithTestTimeout();
        (await app.Locks.IsHeldAsync("a")).ShouldBeTrue();
        resume.SetResult();

        Encoding.UTF8.GetString(first).ShouldBe("some ");
        (await new StreamReader(body).ReadToEndAsync().WithTestTimeout()).ShouldBe("text");
        (await app.Locks.IsHeldAsync("a")).ShouldBeFalse();
    }

    [Fact]
    public async Task Server_sent_events_are_streamed_while_the_lock_is_held()
    {
        var resume = new TaskCompletionSource();
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/", () => TypedResults.ServerSentEvents(StreamEventsAsync(resume.Task))).RequireLock("a"), onKestrel: true);

        using var response = await app.Http.GetAsync("", HttpCompletionOption.ResponseHeadersRead).WithTestTimeout();
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        (await reader.ReadLineAsync().WithTestTimeout()).ShouldBe("data: one");
        (await app.Locks.IsHeldAsync("a")).ShouldBeTrue();
        resume.SetResult();

        (await reader.ReadToEndAsync().WithTestTimeout()).ShouldContain("data: two");
        (await app.Locks.IsHeldAsync("a")).ShouldBeFalse();
    }

    [Fact]
    public async Task Exception_after_a_complete_response_does_not_affect_the_response()
    {
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                pipeline.UseExceptionHandler(handler => handler.Run(context => context.Response.WriteAsync("error")));
                pipeline.UseRouting();
                pipeline.UseLocking();
                pipeline.MapGet("/", async context =>
                {
                    context.Response.ContentLength = 9;
                    await context.Response.WriteAsync("some text");
                    throw new InvalidOperationException("too late");
                }).RequireLock("a");
            },
            services => services.AddRedisLocksWithTestProvider(),
            onKestrel: true);

        (await app.Http.GetStringAsync("")).ShouldBe("some text");
        app.Locks.Released.ShouldBe(1);
    }

    [Fact]
    public async Task Compressed_response_is_complete_whether_compression_runs_inside_or_outside_the_lock()
    {
        foreach (var isInside in new[] { false, true })
        {
            await using var app = await TestApp.StartBareAsync(
                pipeline =>
                {
                    pipeline.UseRouting();
                    if (isInside)
                        pipeline.UseLocking().UseResponseCompression();
                    else
                        pipeline.UseResponseCompression().UseLocking();
                    pipeline.MapGet("/", ResponseWriters.Handlers["bytes"]).RequireLock("a");
                },
                services => services.AddRedisLocksWithTestProvider().AddResponseCompression(o => o.MimeTypes = ["application/octet-stream"]),
                onKestrel: true);
            using var http = new HttpClient(new HttpClientHandler { AutomaticDecompression = DecompressionMethods.All }) { BaseAddress = app.Address };

            (await http.GetByteArrayAsync("")).ShouldBe(ResponseWriters.LargeBytes);
            app.Locks.Released.ShouldBe(1);
        }
    }

    private static async IAsyncEnumerable<string> StreamEventsAsync(Task resume)
    {
        yield return "one";
        await resume;
        yield return "two";
    }

    private static Task<TestApp> StartAsync(string writer, string version, bool locked) => TestApp.StartAsync(
        app =>
        {
            var endpoint = app.MapMethods("/", ["GET", "HEAD"], ResponseWriters.Handlers[writer]);
            if (locked)
                endpoint.RequireLock("a");
        },
        services: services => services.Configure<KestrelServerOptions>(kestrel =>
            kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Protocols = version == "2.0" ? HttpProtocols.Http2 : HttpProtocols.Http1)),
        onKestrel: true);

    private static async Task<(HttpStatusCode Status, string Headers, string Body)> ReadAsync(HttpClient http, HttpMethod method, string version)
    {
        using var request = new HttpRequestMessage(method, "") { Version = Version.Parse(version), VersionPolicy = HttpVersionPolicy.RequestVersionExact };
        using var response = await http.SendAsync(request);
        response.Headers.Date = null;
        return (response.StatusCode, response.Headers.ToString() + response.Content.Headers, await response.Content.ReadAsStringAsync());
    }
}
