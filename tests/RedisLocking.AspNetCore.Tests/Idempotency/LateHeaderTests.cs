using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Filters;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Transactions;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests that an endpoint can set the status and headers after its first write while the response is buffered.</summary>
[Tier.Unit]
public sealed class LateHeaderTests
{
    private int _runs;

    [Theory]
    [InlineData(201, true)]
    [InlineData(201, false)]
    [InlineData(422, true)]
    public async Task Status_headers_and_callbacks_set_after_the_first_write_are_sent_and_replayed(int status, bool withMiddleware)
    {
        await using var app = await FencedApp.StartAsync(
            app => app.MapPost("/", [Idempotent, Locked("a")] async (HttpResponse response) =>
            {
                _runs++;
                await response.WriteAsync($"Run {_runs}");
                await response.Body.FlushAsync();
                response.StatusCode = status;
                await response.WriteAsync(".");
                response.Headers.Location = "/orders/1";
                response.OnStarting(() =>
                {
                    response.Headers["Region"] = "north";
                    return Task.CompletedTask;
                });
            }),
            withMiddleware: withMiddleware);

        foreach (var isReplay in (bool[])[false, true])
        {
            using var received = await app.Http.PostAsync("", ["a"]);

            ((int)received.StatusCode).ShouldBe(status);
            (await received.Content.ReadAsStringAsync()).ShouldBe("Run 1.");
            received.IsReplay().ShouldBe(isReplay);
            $"{received.Headers.Location}".ShouldBe("/orders/1");
            received.Headers.GetValues("Region").Single().ShouldBe("north");
        }
    }

    [Fact]
    public async Task Non_final_status_set_after_the_first_write_allows_a_retry_to_run()
    {
        await using var app = await IdempotentApp.StartAsync(app => app.MapPost("/", [Idempotent] async (HttpResponse response) =>
        {
            await response.WriteAsync("text");
            _runs++;
            response.StatusCode = _runs == 1 ? 503 : 201;
        }));

        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(503);
        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(201);
    }

    [Fact]
    public async Task Middleware_can_set_the_status_after_the_endpoint_and_sees_that_the_response_has_started()
    {
        await using var app = await IdempotentApp.StartAsync(app =>
        {
            app.UseIdempotency().Use(async (context, next) =>
            {
                await next(context);
                context.Response.StatusCode = context.Response.HasStarted ? 202 : 500;
            });
            app.MapPost("/", [Idempotent] () => $"Run {++_runs}");
        });

        var firstStatus = await app.Http.PostAsync("", ["a"]).GetStatusAsync();
        var replayStatus = await app.Http.PostAsync("", ["a"]).GetStatusAsync();

        firstStatus.ShouldBe(202);
        replayStatus.ShouldBe(202);
        _runs.ShouldBe(1);
    }

    [Fact]
    public async Task Status_cannot_change_after_part_of_the_response_is_sent()
    {
        await using var app = await IdempotentApp.StartAsync(app => app.MapPost("/", async (HttpResponse response) =>
        {
            await response.WriteAsync("large"); // Exceeds MaxAnswerBytes, so the response is no longer buffered.
            Should.Throw<InvalidOperationException>(() => response.StatusCode = 201);
            Should.Throw<InvalidOperationException>(() => response.OnStarting(() => Task.CompletedTask));
            await response.WriteAsync(" and whole");
        }).RequireIdempotency(new IdempotencyPolicy { MaxAnswerBytes = 4 }));

        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("large and whole");
    }

    [Fact]
    public async Task Exception_filter_does_not_append_to_a_partial_response()
    {
        await using var app = await IdempotentApp.StartAsync(
            app => app.MapControllers(), services: services => OneController.Add<PartialResponseController>(services), onKestrel: true);

        (await app.Http.PostAsync("half?fails=true", ["a"]).GetStatusAsync()).ShouldBe(500);
        (await app.Http.PostAsync("half?fails=false", ["b"]).GetStatusAsync()).ShouldBe(201);
    }

    [Fact]
    public async Task Filter_cannot_commit_a_fenced_endpoint_that_failed_after_a_partial_response()
    {
        await using var app = await FencedApp.StartAsync(app => app
            .MapPost("/", [Idempotent, Fenced] async Task<IResult> (HttpResponse response) =>
            {
                await response.WriteAsync("half");
                throw new FormatException();
            })
            .AddEndpointFilter(async (call, next) =>
            {
                var failure = await Record.ExceptionAsync(() => next(call).AsTask());
                return failure is null ? null : Results.Ok();
            }));

        (await app.Http.PostAsync("", ["a"]).GetStatusAsync()).ShouldBe(500);
        app.GetDatabase().Steps.ShouldBe("begin, guard key, rollback");
    }

    public sealed class PartialResponseController : ControllerBase
    {
        [HttpPost("/half"), Idempotent, RejectOnException]
        public async Task PostAsync(bool fails)
        {
            await Response.WriteAsync("half");
            Response.StatusCode = fails ? throw new FormatException() : 201;
        }
    }

    private sealed class RejectOnExceptionAttribute : ExceptionFilterAttribute
    {
        public override void OnException(ExceptionContext context) => context.Result = new BadRequestObjectResult("bad row");
    }
}
