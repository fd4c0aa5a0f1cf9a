using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Transactions;

/// <summary>Tests what a fenced endpoint commits, and what its client receives.</summary>
[Tier.Unit]
public sealed class FencedEndpointTests
{
    private const string Written = "begin, guard a, write";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fenced_commit_precedes_the_lock_release_and_the_first_response_byte(bool withMiddleware)
    {
        var hasStarted = false;
        await using var app = await FencedApp.StartAsync(
            app => app.MapPost("/", [Locked("a"), Fenced] async (HttpContext context, RecordedDatabase database) =>
            {
                await database.StepAsync("write");
                await context.Response.WriteAsync(new string('x', 1_000_000));
                await context.Response.CompleteAsync();
            }),
            services => services.AddSingleton<IStartupFilter>(new ResponseStartFilter(() => hasStarted = true)),
            withMiddleware);
        (bool HasResponseStarted, int ReleasedLocks)? atCommit = null;
        app.GetDatabase().Before["commit"] = () =>
        {
            atCommit = (hasStarted, app.Locks.Released);
            return Task.CompletedTask;
        };

        (await app.Http.PostAsync("", []).ReadTextAsync()).Length.ShouldBe(1_000_000);

        app.GetDatabase().Steps.ShouldBe($"{Written}, commit");
        atCommit.ShouldBe((HasResponseStarted: false, ReleasedLocks: 0));
        hasStarted.ShouldBeTrue();
        app.Locks.Released.ShouldBe(1);
    }

    [Theory]
    [InlineData(204, "commit")]
    [InlineData(302, "commit")]
    [InlineData(400, "rollback")]
    [InlineData(409, "rollback")]
    [InlineData(502, "rollback")]
    public async Task Fenced_endpoint_commits_only_for_a_status_below_400(int status, string outcome)
    {
        await using var app = await FencedApp.StartAsync(app => app.MapPost("/", [Locked("a"), Fenced] () => Results.StatusCode(status)));

        (await app.Http.PostAsync("", []).GetStatusAsync()).ShouldBe(status);
        app.GetDatabase().Steps.ShouldBe($"begin, guard a, {outcome}");
    }

    [Theory]
    [InlineData("begin", "outage", 503, "begin")]
    [InlineData("guard a", "outage", 503, "begin, guard a, rollback")]
    [InlineData("guard a", "lost lease", 503, "begin, guard a, rollback")]
    [InlineData("guard a", "configuration error", 500, "begin, guard a, rollback")]
    [InlineData("write", "outage", 500, $"{Written}, rollback")]
    [InlineData("commit", "outage", 500, $"{Written}, commit, rollback")] // The commit might have succeeded, so a retry isn't safe.
    [InlineData("commit", "serialization", 503, $"{Written}, commit, rollback")]
    public async Task Failed_transaction_never_returns_the_success_response_of_the_handler(string step, string failure, int status, string steps)
    {
        await using var app = await StartAsync();
        app.GetDatabase().FailOnce(step, failure switch
        {
            "outage" => new RecordedDatabaseException(),
            "serialization" => new RecordedDatabaseException(sqlState: "40001"),
            "lost lease" => new LockLostException("a", "A newer holder has written."),
            _ => new InvalidOperationException("There is no fence table."),
        });

        using var response = await app.Http.PostAsync("", []);

        ((int)response.StatusCode).ShouldBe(status);
        response.Headers.Location.ShouldBeNull();
        var hasRetryAfter = response.Headers.RetryAfter is not null;
        hasRetryAfter.ShouldBe(status == 503);
        app.GetDatabase().Steps.ShouldBe(steps);
        app.Locks.Released.ShouldBe(1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lost_lease_commits_nothing_even_if_the_database_has_aborted_the_transaction(bool isAborted)
    {
        await using var app = await StartAsync();
        app.GetDatabase().Before["write"] = () =>
        {
            app.Locks.Lose("a");
            return isAborted ? Task.FromException(new RecordedDatabaseException()) : Task.CompletedTask;
        };

        using var response = await app.Http.PostAsync("", []);

        await response.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        app.GetDatabase().Steps.ShouldBe($"{Written}, rollback");
        app.Logs.FromLibrary(LogLevel.Warning).ShouldContain(line => line.Id == LogEventIds.TransactionFailed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fenced_request_that_has_timed_out_commits_nothing(bool isIdempotent)
    {
        await using var app = await FencedApp.StartAsync(
            app =>
            {
                app.UseRequestTimeouts();
                app.MapPost("/", [Locked("a"), Fenced, Idempotent(RequireKey = false)] (HttpContext context) =>
                {
                    context.TriggerTimeout();
                    return Results.Ok(new { Id = 1 });
                }).WithRequestTimeout(TimeSpan.FromHours(1));
            },
            services => services.AddRequestTimeouts());

        (await app.Http.PostAsync("", isIdempotent ? ["k"] : []).GetStatusAsync()).ShouldBe(504);
        app.GetDatabase().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Theory]
    [InlineData("text/event-stream", 1)]
    [InlineData("text/plain", (32 * 1024 * 1024) + 1)]
    public async Task Streamed_or_oversized_response_is_rejected_even_if_the_handler_swallows_the_exception(string type, int length)
    {
        InvalidOperationException? rejection = null;
        await using var app = await FencedApp.StartAsync(app => app.MapPost("/", [Locked("a"), Fenced] async (HttpResponse response) =>
        {
            response.ContentType = type;
            rejection = await Should.ThrowAsync<InvalidOperationException>(() => response.Body.WriteAsync(new byte[length]).AsTask());
        }));

        (await app.Http.PostAsync("", []).GetStatusAsync()).ShouldBe(500);
        rejection!.Message.ShouldContain("The response cannot be a stream, or larger than 32 MiB");
        app.GetDatabase().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Fact]
    public async Task Truncated_response_commits_nothing()
    {
        await using var app = await FencedApp.StartAsync(app => app.MapPost("/", [Locked("a"), Fenced] (HttpResponse response) =>
        {
            response.ContentType = "application/json";
            return response.WriteAsync("""{"id":""");
        }));

        (await app.Http.PostAsync("", []).GetStatusAsync()).ShouldBe(500);
        app.GetDatabase().Steps.ShouldBe("begin, guard a, rollback");
    }

    [Theory]
    [InlineData("GET", "write")]
    [InlineData("POST", $"{Written}, commit")]
    [InlineData("PUT", "begin, write, commit")]
    public async Task Request_without_a_lock_gets_a_transaction_only_for_an_unsafe_HTTP_method(string method, string steps)
    {
        await using var app = await FencedApp.StartAsync(app =>
            app.MapGroup("").RequireLock(new LockedAttribute("a") { Methods = ["POST"] }).WithMetadata(new FencedAttribute()).Map("/", FencedApp.CreateAsync));

        (await app.Http.SendAsync(new HttpRequestMessage(new HttpMethod(method), "")).GetStatusAsync()).ShouldBe(201);
        app.GetDatabase().Steps.ShouldBe(steps);
    }

    [Fact]
    public async Task Request_that_fails_to_acquire_its_lock_begins_no_transaction()
    {
        await using var app = await StartAsync();
        await using var other = await app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);

        (await app.Http.PostAsync("", []).GetStatusAsync()).ShouldBe(409);
        app.GetDatabase().Steps.ShouldBeEmpty();
    }

    private static Task<TestApp> StartAsync() =>
        FencedApp.StartAsync(app => app.MapPost("/", FencedApp.CreateAsync).RequireLock("a").WithMetadata(new FencedAttribute()));

    /// <summary>Invokes a callback when the web server starts to send a response.</summary>
    private sealed class ResponseStartFilter(Action started) : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use((context, rest) =>
        {
            context.Response.OnStarting(() => Task.Run(started));
            return rest(context);
        }));
    }
}
