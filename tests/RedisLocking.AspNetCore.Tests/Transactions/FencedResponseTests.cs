using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Transactions;

/// <summary>Verifies that the response of a fenced idempotent endpoint is committed together with its data.</summary>
[Tier.Unit]
public sealed class FencedResponseTests
{
    private const string Committed = "begin, guard key, write, keep, commit";

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Fenced_response_is_stored_once_in_the_transaction_and_replayed(bool isLocked, bool withMiddleware)
    {
        await using var app = await FencedApp.StartAsync(
            app =>
            {
                var endpoint = Map(app);
                if (isLocked)
                    endpoint.RequireLock("a");
            },
            withMiddleware: withMiddleware);

        using var first = await app.Http.PostAsync("", ["k"]);
        using var second = await app.Http.PostAsync("", ["k"]);

        ((int)first.StatusCode).ShouldBe(201);
        ((int)second.StatusCode).ShouldBe(201);
        second.IsReplay().ShouldBeTrue();
        $"{second.Headers.Location}".ShouldBe("/users/1");
        (await first.Content.ReadAsStringAsync()).ShouldBe("""{"id":1}""");
        (await second.Content.ReadAsStringAsync()).ShouldBe("""{"id":1}""");
        app.GetDatabase().Steps.ShouldBe(isLocked ? "begin, guard a, write, keep, commit" : Committed);
    }

    [Theory]
    [InlineData("keep", true, 503, "begin, guard key, write, keep, rollback")]
    [InlineData("commit", true, 503, $"{Committed}, rollback")]
    [InlineData("commit", false, 500, $"{Committed}, rollback")]
    public async Task Failed_transaction_stores_no_response_and_the_request_runs_again(string step, bool isTransient, int status, string steps)
    {
        await using var app = await FencedApp.StartAsync(app => Map(app));
        app.GetDatabase().FailOnce(step, new RecordedDatabaseException(isTransient));

        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(status);
        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(201);
        app.GetDatabase().Steps.ShouldBe($"{steps}, {Committed}");
    }

    [Theory]
    [InlineData("begin")]
    [InlineData("guard key")]
    [InlineData("keep")]
    [InlineData("commit")]
    public async Task Unwrapped_network_error_in_a_fenced_transaction_returns_503(string step)
    {
        await using var app = await FencedApp.StartAsync(app => Map(app));
        app.GetDatabase().FailOnce(step, new IOException());

        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(503);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public async Task Error_response_does_not_replace_the_response_of_a_commit_whose_reply_was_lost(bool atMostOnce, bool isTransient)
    {
        await using var app = await FencedApp.StartAsync(
            app =>
            {
                app.UseExceptionHandler(error => error.Run(context => Results.BadRequest().ExecuteAsync(context)));
                Map(app, new IdempotencyPolicy { AtMostOnce = atMostOnce });
            },
            withMiddleware: true);
        app.GetDatabase().FailOnce("reply", new RecordedDatabaseException(isTransient));

        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(isTransient ? 503 : 400);
        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(201);
        app.GetDatabase().Steps.ShouldBe(atMostOnce ? $"store, {Committed}" : Committed);
    }

    [Theory]
    [InlineData("write", 503, "begin, guard a, write, rollback")]
    [InlineData("keep", 503, "begin, guard a, write, keep, rollback")]
    [InlineData("commit", 201, "begin, guard a, write, keep, commit")]
    public async Task Lost_idempotency_lease_fails_the_request_only_before_its_commit(string step, int status, string steps)
    {
        await using var app = await FencedApp.StartAsync(app => Map(app).RequireLock("a"));

        // The first lock that the request acquires is that of its idempotency key.
        app.GetDatabase().Before[step] = () => Task.Run(() => app.Locks.Lose(app.Locks.Acquired.First()));

        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(status);
        app.GetDatabase().Steps.ShouldBe(steps);
    }

    [Fact]
    public async Task Client_that_disconnects_gets_the_committed_response_on_retry()
    {
        using var client = new CancellationTokenSource();
        var disconnected = CancellationToken.None;
        await using var app = await FencedApp.StartAsync(app =>
        {
            app.Use((context, next) =>
            {
                disconnected = context.RequestAborted;
                return next(context);
            });
            Map(app);
        });
        app.GetDatabase().Before["write"] = () => Task.WhenAll(client.CancelAsync(), disconnected.WaitForCancellationAsync());

        await Should.ThrowAsync<OperationCanceledException>(() => app.Http.PostAsync("", ["k"], cancellationToken: client.Token));
        await app.Locks.ReleaseStarted.WithTestTimeout();

        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(201);
        app.GetDatabase().Steps.ShouldBe(Committed);
    }

    [Theory]
    [InlineData("rejection", 422, 422, "begin, guard key, rollback, store")]
    [InlineData("conflict", 409, 409, "begin, guard key, rollback, begin, guard key, rollback")]
    [InlineData("discarded", 200, 200, "begin, guard key, commit, begin, guard key, commit")]
    [InlineData("large", 200, 410, "begin, guard key, keep, commit")]
    public async Task Policy_determines_which_fenced_responses_are_stored(string kind, int firstStatus, int secondStatus, string steps)
    {
        await using var app = await FencedApp.StartAsync(app => app.MapPost("/", [Idempotent, Fenced] (HttpContext context) =>
        {
            if (kind == "discarded")
                context.DoNotKeepAnswer();
            return Results.Text(new string('x', kind == "large" ? 300_000 : 1), statusCode: firstStatus);
        }));

        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(firstStatus);
        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(secondStatus);
        app.GetDatabase().Steps.ShouldBe(steps);
    }

    [Theory]
    [InlineData(false, $"{Committed}, store")]
    [InlineData(true, Committed)]
    public async Task Middleware_can_extend_the_committed_response_but_cannot_remove_it(bool fails, string steps)
    {
        await using var app = await FencedApp.StartAsync(
            app =>
            {
                app.Use(async (context, next) =>
                {
                    context.Response.Headers["Region"] = "north";
                    await next(context);
                    if (fails)
                        throw new FormatException();
                });
                Map(app);
            },
            withMiddleware: true);

        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(fails ? 500 : 201);
        using var second = await app.Http.PostAsync("", ["k"]);

        ((int)second.StatusCode).ShouldBe(201);
        second.Headers.Contains("Region").ShouldBe(!fails);
        app.GetDatabase().Steps.ShouldBe(steps);
    }

    [Theory]
    [InlineData(false, 201, $"{Committed}, rollback, {Committed}")]
    [InlineData(true, 503, $"{Committed}, rollback")]
    public async Task Middleware_that_retries_after_a_failed_commit_leaves_one_commit_with_its_response(bool isOutage, int status, string steps)
    {
        await using var app = await FencedApp.StartAsync(
            app =>
            {
                app.Use(async (context, next) =>
                {
                    var failure = await Record.ExceptionAsync(() => next(context));
                    if (failure is null && context.Response.StatusCode < 500)
                        return;
                    context.Response.Clear();
                    await next(context);
                });
                app.MapControllers();
            },
            services => OneController.Add<UsersController>(services),
            withMiddleware: true);
        app.GetDatabase().FailOnce("commit", new RecordedDatabaseException(isTransient: isOutage));

        (await app.Http.PostAsync("", ["k"]).GetStatusAsync()).ShouldBe(status);
        app.GetDatabase().Steps.ShouldBe(steps);

        using var second = await app.Http.PostAsync("", ["k"]);

        ((int)second.StatusCode).ShouldBe(201);
        second.IsReplay().ShouldBe(!isOutage);
        app.GetDatabase().Steps.ShouldBe($"{Committed}, rollback, {Committed}");
    }

    [Fact]
    public async Task Endpoints_with_the_same_route_and_key_store_separate_responses()
    {
        await using var app = await FencedApp.StartAsync(app =>
        {
            app.MapPost("/", [Idempotent] () => "twin").RequireHost("twin");
            Map(app).RequireHost("127.0.0.1");
        });

        // Each endpoint receives a request and its duplicate, and stores only one response.
        (await app.Http.PostWithKeyAsync("", content: null, "Host: twin").ReadTextAsync()).ShouldBe("twin");
        (await app.Http.PostWithKeyAsync("", content: null).GetStatusAsync()).ShouldBe(201);
        (await app.Http.PostWithKeyAsync("", content: null).GetStatusAsync()).ShouldBe(201);
        (await app.Http.PostWithKeyAsync("", content: null, "Host: twin").ReadTextAsync()).ShouldBe("twin");
        app.GetDatabase().Steps.ShouldBe($"store, {Committed}");
    }

    private static RouteHandlerBuilder Map(WebApplication app, IdempotencyPolicy? policy = null) =>
        app.MapPost("/", FencedApp.CreateAsync).RequireIdempotency(policy ?? new IdempotencyPolicy()).WithMetadata(new FencedAttribute());

    public sealed class UsersController : ControllerBase
    {
        [HttpPost("/"), Idempotent, Fenced]
        public Task<IResult> CreateAsync() => FencedApp.CreateAsync(HttpContext.RequestServices.GetRequiredService<RecordedDatabase>());
    }
}
