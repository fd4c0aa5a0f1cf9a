using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>
/// Tests responses that are truncated after the handler has done its work. No client receives such a response as a success, and the work doesn't run
/// again.
/// </summary>
[Tier.Unit]
public sealed class TruncatedResponseTests
{
    private int _runs;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Response_truncated_by_a_timeout_returns_410(bool hasInnerTimeout)
    {
        await using var app = await StartWithTimeoutsAsync(hasInnerTimeout);

        // Both the first request and its retry receive 410.
        (await app.Http.PostAsync("query", ["a"]).GetStatusAsync().WithTestTimeout()).ShouldBe(410);
        (await app.Http.PostAsync("query", ["a"]).GetStatusAsync().WithTestTimeout()).ShouldBe(410);

        _runs.ShouldBe(1);
        app.Logs.Lines.ShouldContain(line => line.Id == LogEventIds.ResponseTruncated && line.Text.Contains("cut off", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("file")]
    [InlineData("table")]
    public async Task Download_truncated_by_a_timeout_does_not_run_again(string path)
    {
        await using var app = await StartWithTimeoutsAsync(hasInnerTimeout: true);

        // Only the retry is verified, so ignore how the first download fails.
        await Record.ExceptionAsync(() => app.Http.PostAsync(path, ["a"]).WithTestTimeout());

        (await app.Http.PostAsync(path, ["a"]).GetStatusAsync().WithTestTimeout()).ShouldBe(410);

        _runs.ShouldBe(1);
    }

    [Fact]
    public async Task Stored_success_is_withdrawn_when_outer_middleware_fails_to_commit()
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.UseExceptionHandler().Use(async (context, next) =>
                {
                    await next(context);
                    _runs++;
                    if (_runs == 1)
                        throw new FormatException("The commit fails.");
                });
                app.MapPost("/", [Idempotent(WaitMilliseconds = -1)] () => Results.Created());
            },
            services => services.AddRedisLocksWithTestProvider().AddProblemDetails());

        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(500);
        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(410);

        app.Logs.Lines.ShouldContain(
            line => line.Id == LogEventIds.ResponseWithdrawn && line.Text.Contains("call app.UseIdempotency()", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(409, 410)]
    [InlineData(400, 410)]
    [InlineData(499, 204)] // Kestrel reports this status after a disconnect.
    public async Task Stored_success_is_withdrawn_when_outer_middleware_sets_a_client_error(int firstStatus, int retryStatus)
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            app.Use(async (context, next) =>
            {
                await next(context);
                _runs++;
                if (_runs == 1)
                    context.Response.StatusCode = firstStatus;
            });
            app.MapPost("/", [Idempotent] () => Results.NoContent());
        });

        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(firstStatus);
        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(retryStatus);
    }

    [Fact]
    public async Task Text_response_canceled_while_writing_returns_410()
    {
        using var timeout = new CancellationTokenSource();
        await using var app = await IdempotentApp.StartAsync(app => app.MapPost("/", [Idempotent] async (HttpContext context) =>
        {
            context.RequestAborted = timeout.Token;
            await context.Response.WriteAsync("line 1 of 2\n");
            await timeout.CancelAsync();
        }));

        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(410);
    }

    [Theory]
    [InlineData("object", """{"run":1}""")]
    [InlineData("text", "Run 1")]
    public async Task Complete_response_is_stored_even_after_a_timeout(string path, string expectedBody)
    {
        await using var app = await StartWithTimeoutsAsync(hasInnerTimeout: true);

        // The second request is a duplicate, and receives the stored response.
        (await app.Http.PostAsync(path, ["a"]).ReadTextAsync().WithTestTimeout()).ShouldBe(expectedBody);
        (await app.Http.PostAsync(path, ["a"]).ReadTextAsync().WithTestTimeout()).ShouldBe(expectedBody);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Handler_canceled_by_a_timeout_returns_504_and_runs_again_on_retry(bool hasInnerTimeout)
    {
        await using var app = await StartWithTimeoutsAsync(hasInnerTimeout);

        (await app.Http.PostAsync("stops", ["a"]).GetStatusAsync().WithTestTimeout()).ShouldBe(504);
        (await app.Http.PostAsync("stops", ["a"]).GetStatusAsync().WithTestTimeout()).ShouldBe(504);
        _runs.ShouldBe(2);
    }

    [Theory]
    [InlineData("application/json", null, "[0,1,2", 410)]
    [InlineData("application/problem+json", null, """{"title":"ba""", 410)]
    [InlineData("text/plain", 10L, "012", 410)]
    [InlineData("application/json", null, "{\"a\":1}\n{\"a\":2}\n", 200)]
    [InlineData("application/json", null, "not json", 200)]
    [InlineData("application/json", null, "12", 200)]
    [InlineData("application/json", null, "", 200)]
    public async Task Truncation_after_a_swallowed_failure_is_detected_from_the_response_content(string type, long? length, string body, int status)
    {
        await using var app = await IdempotentApp.StartAsync(app => app.MapPost("/", [Idempotent] (HttpResponse response) =>
        {
            _runs++;
            response.ContentType = type;
            response.ContentLength = length;
            return response.WriteAsync(body);
        }));

        // The first request and its duplicate receive the same status.
        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(status);
        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(status);
        _runs.ShouldBe(1);
    }

    private static async IAsyncEnumerable<int> QueryAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await Task.Yield();
        cancellationToken.ThrowIfCancellationRequested();
        yield return 1;
    }

    private Task<TestApp> StartWithTimeoutsAsync(bool hasInnerTimeout) => TestApp.StartBareAsync(
        app =>
        {
            if (hasInnerTimeout)
                app.UseIdempotency();
            app.UseRequestTimeouts();
            var group = app.MapGroup("");
            group.RequireIdempotency(new IdempotencyPolicy { Wait = Timeout.InfiniteTimeSpan }).WithRequestTimeout(TimeSpan.FromHours(1));
            group.MapPost("/query", (HttpContext context) => RunAfterTimeout(context, _ => QueryAsync(CancellationToken.None)));
            group.MapPost("/object", (HttpContext context) => RunAfterTimeout(context, run => new { run }));
            group.MapPost("/text", (HttpContext context) => RunAfterTimeout(context, run => $"Run {run}"));
            group.MapPost("/file", (HttpContext context) => RunAfterTimeout(context, _ => Results.File(new MemoryStream(new byte[100]))));
            group.MapPost("/table", (HttpContext context) =>
                RunAfterTimeout(context, _ => Results.Stream(body => body.WriteAsync("id\n"u8.ToArray()).AsTask(), "text/csv")));
            group.MapPost("/stops", (HttpContext context) => RunAfterTimeout(context, _ => Task.Delay(Timeout.InfiniteTimeSpan, context.RequestAborted)));
        },
        services => services.AddRedisLocksWithTestProvider().AddRequestTimeouts());

    private T RunAfterTimeout<T>(HttpContext context, Func<int, T> createResult)
    {
        context.TriggerTimeout();
        _runs++;
        return createResult(_runs);
    }
}
