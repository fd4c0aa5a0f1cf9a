using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Responses;

/// <summary>
/// Tests that a small response of unknown length is deferred entirely, and that a stream is delayed only briefly. The tests use a manual clock.
/// </summary>
[Tier.Unit]
public sealed class DeferredFlushTests
{
    private static readonly TimeSpan MaxFlushDelay = TimeSpan.FromMilliseconds(5);

    public static TheoryData<string> SmallResponses => new(Handlers.Keys);

    private static Dictionary<string, RequestDelegate> Handlers { get; } = new()
    {
        ["json"] = context => context.Response.WriteAsJsonAsync("some text"),
        ["json, after the endpoint has waited"] = async context =>
        {
            await Task.Yield();
            await context.Response.WriteAsJsonAsync("some text");
        },
        ["a result"] = context => Results.Json("some text").ExecuteAsync(context),
        ["a write"] = context => context.Response.WriteAsync("\"some text\""),
        ["a write to the stream, and two flushes"] = async context =>
        {
            await context.Response.Body.WriteAsync("\"some text\""u8.ToArray());
            await context.Response.Body.FlushAsync();
            await context.Response.BodyWriter.FlushAsync();
        },
    };

    private readonly ManualTime _time = new();

    [Theory]
    [Tier.System]
    [MemberData(nameof(SmallResponses))]
    public async Task Small_response_is_not_sent_before_the_lock_release(string handlerName)
    {
        var release = new TaskCompletionSource();
        await using var app = await StartAsync(Handlers[handlerName]);
        app.Locks.ReleaseGate = release.Task;

        var headers = app.Http.GetAsync("", HttpCompletionOption.ResponseHeadersRead);
        await app.Locks.ReleaseStarted.WithTestTimeout();
        _time.Advance(MaxFlushDelay);
        await Task.Delay(50); // Gives data that isn't deferred time to arrive. A busy machine only weakens the test.
        headers.IsCompleted.ShouldBeFalse();
        release.SetResult();

        using var response = await headers.WithTestTimeout();
        (await response.Content.ReadAsStringAsync().WithTestTimeout()).ShouldBe("\"some text\"");
    }

    [Fact]
    [Tier.System]
    public async Task Deferred_flush_is_sent_after_the_maximum_delay_when_the_endpoint_pauses()
    {
        var flushed = new TaskCompletionSource();
        var resume = new TaskCompletionSource();
        await using var app = await StartAsync(async context =>
        {
            await context.Response.WriteAsync("one ");
            flushed.SetResult();
            await resume.Task;
            await context.Response.WriteAsync("two");
        });

        var headers = app.Http.GetAsync("", HttpCompletionOption.ResponseHeadersRead);
        await flushed.Task.WithTestTimeout();
        await Task.Delay(50); // Gives data that isn't deferred time to arrive.
        headers.IsCompleted.ShouldBeFalse();
        _time.Advance(MaxFlushDelay);

        await AssertStreamedAsync(headers, "one ", resume, "two");
    }

    [Theory]
    [InlineData("writes")]
    [InlineData("writes to the stream")]
    [InlineData("writes to the stream, synchronously")]
    [InlineData("fills the pipe")]
    [InlineData("sends a file")]
    [InlineData("disables buffering")]
    public async Task Deferred_flush_is_sent_immediately_when_the_endpoint_writes_more(string writeMethod)
    {
        var resume = new TaskCompletionSource();
        await using var app = await StartAsync(async context =>
        {
            context.Features.Get<IHttpBodyControlFeature>()!.AllowSynchronousIO = true;
            await context.Response.WriteAsync("one ");
            await ContinueWritingAsync(context, writeMethod);
            await resume.Task;
            await context.Response.WriteAsync("three");
        });

        var headers = app.Http.GetAsync("", HttpCompletionOption.ResponseHeadersRead);

        var second = writeMethod is "disables buffering" ? "" : "two ";
        var isSecondFlushed = writeMethod is not "fills the pipe";
        var beforeResume = isSecondFlushed ? $"one {second}" : "one ";
        var afterResume = isSecondFlushed ? "three" : $"{second}three";
        await AssertStreamedAsync(headers, beforeResume, resume, afterResume);
    }

    [Fact]
    public async Task Flush_before_the_first_write_starts_streaming()
    {
        var resume = new TaskCompletionSource();
        await using var app = await StartAsync(async context =>
        {
            await context.Response.Body.FlushAsync();
            await context.Response.WriteAsync("one ");
            await resume.Task;
            await context.Response.WriteAsync("two");
        });

        await AssertStreamedAsync(app.Http.GetAsync("", HttpCompletionOption.ResponseHeadersRead), "one ", resume, "two");
    }

    [Fact]
    public async Task Start_of_a_large_response_is_sent_immediately()
    {
        var resume = new TaskCompletionSource();
        var large = new string('a', 20_000);
        await using var app = await StartAsync(async context =>
        {
            await context.Response.WriteAsync(large);
            await resume.Task;
            await context.Response.WriteAsync("b");
        });

        await AssertStreamedAsync(app.Http.GetAsync("", HttpCompletionOption.ResponseHeadersRead), large, resume, "b");
    }

    [Fact]
    public async Task OnStarting_callbacks_run_at_the_first_write_despite_the_deferred_flush()
    {
        await using var app = await StartAsync(async context =>
        {
            context.Response.OnStarting(() =>
            {
                context.Response.Headers["X-Started"] = "yes";
                return Task.CompletedTask;
            });
            await context.Response.WriteAsync("one");
            context.Response.HasStarted.ShouldBeTrue();
        });

        using var response = await app.Http.GetAsync("").WithTestTimeout();

        response.Headers.GetValues("X-Started").ShouldBe(["yes"]);
        (await response.Content.ReadAsStringAsync()).ShouldBe("one");
    }

    [Fact]
    public async Task Content_length_set_by_an_OnStarting_callback_is_honored()
    {
        var resume = new TaskCompletionSource();
        await using var app = await StartAsync(async context =>
        {
            context.Response.OnStarting(() =>
            {
                context.Response.ContentLength = "one two".Length;
                return Task.CompletedTask;
            });
            await context.Response.Body.WriteAsync("one "u8.ToArray());
            await resume.Task;
            await context.Response.Body.WriteAsync("two"u8.ToArray());
        });

        await AssertStreamedAsync(app.Http.GetAsync("", HttpCompletionOption.ResponseHeadersRead), "one ", resume, "two");
    }

    [Fact]
    public async Task Middleware_that_replaces_the_response_body_receives_the_complete_response()
    {
        var seen = "";
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                pipeline.Use(async (context, next) =>
                {
                    var body = context.Response.Body;
                    using var copy = new MemoryStream();
                    context.Response.Body = copy;
                    await next(context);
                    context.Response.Body = body;
                    seen = Encoding.UTF8.GetString(copy.ToArray());
                    await body.WriteAsync(copy.ToArray());
                });
                pipeline.UseRouting();
                pipeline.UseLocking();
                pipeline.MapGet("/", context => context.Response.WriteAsJsonAsync("some text")).RequireLock("a");
            },
            services => services.AddSingleton<TimeProvider>(_time).AddRedisLocksWithTestProvider(),
            onKestrel: true);

        (await app.Http.GetStringAsync("").WithTestTimeout()).ShouldBe("\"some text\"");
        seen.ShouldBe("\"some text\"");
    }

    private static async Task ContinueWritingAsync(HttpContext context, string writeMethod)
    {
        switch (writeMethod)
        {
            case "writes":
                await context.Response.WriteAsync("two ");
                break;
            case "writes to the stream":
                await context.Response.Body.WriteAsync("two "u8.ToArray());
                break;
            case "writes to the stream, synchronously":
                context.Response.Body.Write("two "u8);
                break;
            case "fills the pipe":
                "two "u8.CopyTo(context.Response.BodyWriter.GetSpan(4));
                context.Response.BodyWriter.Advance(4);
                break;
            case "sends a file":
                var file = Path.GetTempFileName();
                await File.WriteAllTextAsync(file, "two ");
                await context.Response.SendFileAsync(file);
                File.Delete(file);
                break;
            default:
                context.Features.GetRequiredFeature<IHttpResponseBodyFeature>().DisableBuffering();
                break;
        }
    }

    private static async Task AssertStreamedAsync(Task<HttpResponseMessage> headers, string first, TaskCompletionSource resume, string rest)
    {
        using var response = await headers.WithTestTimeout();
        await using var body = await response.Content.ReadAsStreamAsync();
        var start = new byte[first.Length];
        await body.ReadExactlyAsync(start).AsTask().WithTestTimeout();
        Encoding.UTF8.GetString(start).ShouldBe(first);
        resume.SetResult();
        (await new StreamReader(body).ReadToEndAsync().WithTestTimeout()).ShouldBe(rest);
    }

    private Task<TestApp> StartAsync(RequestDelegate endpoint) => TestApp.StartAsync(
        app => app.MapGet("/", endpoint).RequireLock("a"), services: services => services.AddSingleton<TimeProvider>(_time), onKestrel: true);
}
