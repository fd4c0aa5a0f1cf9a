using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests endpoints that store their response together with their data.</summary>
[Tier.Unit]
public sealed class KeepAnswerAsyncTests
{
    private readonly List<AnswerToKeep> _stored = [];
    private int _runs;

    [Fact]
    public async Task Response_stored_by_KeepAnswerAsync_is_sent_and_replayed()
    {
        await using var app = await StartAsync(async (context, responseStore) =>
        {
            _runs++;
            var result = Results.Created($"/users/{_runs}", new { Id = _runs });
            var created = await context.KeepAnswerAsync(result, response => StoreAsync(responseStore, response));
            context.Response.HasStarted.ShouldBeFalse();
            return created;
        });

        using var first = await app.Http.PostAsync("", ["a"]);
        using var second = await app.Http.PostAsync("", ["a"]);

        first.StatusCode.ShouldBe(HttpStatusCode.Created);
        first.Headers.Location!.ToString().ShouldBe("/users/1");
        second.StatusCode.ShouldBe(HttpStatusCode.Created);
        second.Headers.Location!.ToString().ShouldBe("/users/1");
        second.IsReplay().ShouldBeTrue();
        (await second.Content.ReadAsStringAsync()).ShouldBe(await first.Content.ReadAsStringAsync());
        _stored.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Endpoint_runs_once_even_if_the_KeepAnswerAsync_callback_bypasses_the_store()
    {
        await using var app = await StartAsync(async (context, _) =>
        {
            _runs++;
            return await context.KeepAnswerAsync(Results.Text($"Run {_runs}"), response => StoreAsync(responseStore: null, response));
        });

        // The second request is a duplicate, and receives the first response.
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 1");
        (await app.Http.PostAsync("", ["a"]).ReadTextAsync()).ShouldBe("Run 1");
        _stored.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Endpoint_can_return_a_different_response_when_its_commit_fails()
    {
        await using var app = await StartAsync(async (context, _) =>
        {
            _runs++;
            await context.KeepAnswerAsync(Results.Created("/users/1", "created"), response => StoreAsync(responseStore: null, response));
            return Results.Problem("The commit failed.", statusCode: StatusCodes.Status503ServiceUnavailable);
        });

        // The error isn't stored, so the retry runs the handler again.
        for (var run = 1; run <= 2; run++)
        {
            using var response = await app.Http.PostAsync("", ["a"]);
            (await response.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable)).GetDetail().ShouldBe("The commit failed.");
            response.Headers.Location.ShouldBeNull();
            _runs.ShouldBe(run);
        }
    }

    [Fact]
    public async Task KeepAnswerAsync_stores_nothing_without_a_key_or_for_a_non_final_status()
    {
        await using var app = await StartAsync(async (context, responseStore) =>
        {
            _runs++;
            var status = context.Request.Query.ContainsKey("conflict") ? 409 : 200;
            return await context.KeepAnswerAsync(Results.Text($"Run {_runs}", statusCode: status), response => StoreAsync(responseStore, response));
        });

        (await app.Http.PostAsync("", []).ReadTextAsync()).ShouldBe("Run 1");
        using var conflict = await app.Http.PostAsync("?conflict=1", ["a"]);

        conflict.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await conflict.Content.ReadAsStringAsync()).ShouldBe("Run 2");
        _stored.ShouldBeEmpty();
    }

    [Fact]
    public async Task KeepAnswerAsync_throws_before_the_commit_when_the_response_is_too_large()
    {
        await using var app = await StartAsync(async (context, responseStore) =>
            await context.KeepAnswerAsync(Results.Bytes(new byte[300 * 1024]), response => StoreAsync(responseStore, response)));

        (await Should.ThrowAsync<InvalidOperationException>(() => app.Http.PostAsync("", ["a"])))
            .Message.ShouldContain("larger than MaxAnswerBytes (262144 bytes)");
        _stored.ShouldBeEmpty();
    }

    private static Task<TestApp> StartAsync(Func<HttpContext, IAnswerStore, Task<IResult>> run) =>
        IdempotentApp.StartAsync(app => app.MapPost("/", run).RequireIdempotency(new IdempotentAttribute { RequireKey = false }));

    private async Task StoreAsync(IAnswerStore? responseStore, AnswerToKeep response)
    {
        _stored.Add(response);
        if (responseStore is not null)
            (await responseStore.KeepAsync(response)).ShouldBeTrue();
    }
}
