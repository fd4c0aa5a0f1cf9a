using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests endpoints that store their response together with their data.</summary>
[Tier.Unit]
public sealed class AnswerWithDataTests
{
    private readonly List<AnswerToKeep> _kept = [];
    private int _runs;

    [Fact]
    public async Task The_endpoint_stores_the_answer_that_is_sent_and_replayed()
    {
        await using var app = await StartAsync(async (context, answers) =>
        {
            var created = await context.KeepAnswerAsync(Results.Created($"/users/{++_runs}", new { Id = _runs }), answer => KeepAsync(answers, answer));
            context.Response.HasStarted.ShouldBeFalse();
            return created;
        });

        using var first = await app.Http.PostAsync("", ["a"]);
        using var second = await app.Http.PostAsync("", ["a"]);

        (first.StatusCode, first.Headers.Location!.ToString()).ShouldBe((HttpStatusCode.Created, "/users/1"));
        (second.StatusCode, second.Headers.Location!.ToString(), second.IsReplay()).ShouldBe((HttpStatusCode.Created, "/users/1", true));
        (await second.Content.ReadAsStringAsync()).ShouldBe(await first.Content.ReadAsStringAsync());
        _kept.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task An_endpoint_that_stores_its_answers_elsewhere_runs_once()
    {
        await using var app = await StartAsync(async (context, _) =>
            await context.KeepAnswerAsync(Results.Text($"Run {++_runs}"), answer => KeepAsync(answers: null, answer)));

        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("Run 1");
        (await app.Http.PostAsync("", ["a"]).TextAsync()).ShouldBe("Run 1");
        _kept.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task An_endpoint_whose_commit_fails_can_answer_something_else()
    {
        await using var app = await StartAsync(async (context, _) =>
        {
            _runs++;
            await context.KeepAnswerAsync(Results.Created("/users/1", "created"), answer => KeepAsync(answers: null, answer));
            return Results.Problem("The commit failed.", statusCode: StatusCodes.Status503ServiceUnavailable);
        });

        for (var run = 1; run <= 2; run++)
        {
            using var response = await app.Http.PostAsync("", ["a"]);
            (await response.ProblemAsync(HttpStatusCode.ServiceUnavailable)).Detail().ShouldBe("The commit failed.");
            response.Headers.Location.ShouldBeNull();
            _runs.ShouldBe(run);
        }
    }

    [Fact]
    public async Task Nothing_is_stored_without_a_key_or_for_an_answer_that_is_not_final()
    {
        await using var app = await StartAsync(async (context, answers) =>
            await context.KeepAnswerAsync(Results.Text($"Run {++_runs}", statusCode: context.Request.Query.ContainsKey("conflict") ? 409 : 200), answer => KeepAsync(answers, answer)));

        (await app.Http.PostAsync("", []).TextAsync()).ShouldBe("Run 1");
        using var conflict = await app.Http.PostAsync("?conflict=1", ["a"]);

        (conflict.StatusCode, await conflict.Content.ReadAsStringAsync()).ShouldBe((HttpStatusCode.Conflict, "Run 2"));
        _kept.ShouldBeEmpty();
    }

    [Fact]
    public async Task An_answer_that_is_too_large_is_refused_before_the_commit()
    {
        await using var app = await StartAsync(async (context, answers) =>
            await context.KeepAnswerAsync(Results.Bytes(new byte[300 * 1024]), answer => KeepAsync(answers, answer)));

        (await Should.ThrowAsync<InvalidOperationException>(() => app.Http.PostAsync("", ["a"]))).Message.ShouldContain("larger than MaxAnswerBytes (262144 bytes)");
        _kept.ShouldBeEmpty();
    }

    private static Task<TestApp> StartAsync(Func<HttpContext, IAnswerStore, Task<IResult>> run) =>
        IdempotentApp.StartAsync(app => app.MapPost("/", run).RequireIdempotency(new IdempotentAttribute { RequireKey = false }));

    private async Task KeepAsync(IAnswerStore? answers, AnswerToKeep answer)
    {
        _kept.Add(answer);
        if (answers is not null)
            (await answers.KeepAsync(answer)).ShouldBeTrue();
    }
}
