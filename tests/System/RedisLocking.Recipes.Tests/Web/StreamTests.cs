using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.Recipes.Tests.Web;

/// <summary>Tests idempotent endpoints that disable buffering, including YARP routes.</summary>
public sealed class StreamTests(RedisServerFixture redis) : RecipeTest(redis)
{
    private const int BufferingDisabledEvent = 38;

    private static readonly (string, string) Key = ("Idempotency-Key", "a");

    private int _runs;

    [Theory]
    [InlineData(204, true)]
    [InlineData(204, false)]
    [InlineData(205, true)]
    [InlineData(304, true)]
    public async Task Streamed_response_whose_status_allows_no_body_is_replayed(int status, bool disablesBuffering)
    {
        var app = await StartAsync(app => app.MapPost("/", [Idempotent] async (HttpContext context) =>
        {
            if (disablesBuffering)
                context.Features.GetRequiredFeature<IHttpResponseBodyFeature>().DisableBuffering();
            context.Response.ContentType = "text/event-stream";
            context.Response.StatusCode = status;
            await context.Response.Body.FlushAsync();
        }));

        (await app.PostAsync("/", null, Key)).ShouldBe(new(status, ""));
        (await app.PostAsync("/", null, Key)).ShouldBe(new(status, "", IsReplay: true));
        Warnings.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Idempotent_gateway_replays_204_and_warns_once_that_it_cannot_replay_a_body()
    {
        var gateway = await StartGatewayAsync(hasIdempotentBackend: false);

        await gateway.PostAsync("/empty", null, Key).ShouldReturnAsync(204);
        (await gateway.PostAsync("/empty", null, Key)).ShouldBe(new(204, "", IsReplay: true));
        foreach (var key in new[] { "b", "c" })
        {
            await gateway.PostAsync("/count", null, ("Idempotency-Key", key)).ShouldReturnAsync(200);
            await gateway.PostAsync("/count", null, ("Idempotency-Key", key)).ShouldReturnAsync(410);
        }

        _runs.ShouldBe(2);
        Warnings.CountEvent(BufferingDisabledEvent).ShouldBe(1);
        Warnings.Lines.ShouldHaveSingleItem().ShouldContain("/{**path}");
    }

    [Fact]
    public async Task Retry_of_a_request_that_the_gateway_canceled_returns_410_without_claiming_success()
    {
        var gateway = await StartGatewayAsync(hasIdempotentBackend: false);
        await DisconnectDuringWorkAsync(gateway);

        var retry = await gateway.PostAsync("/count", null, Key);

        _runs.ShouldBe(0);
        retry.Status.ShouldBe(410);
        retry.Body.ShouldNotContain("was processed");
        retry.Body.ShouldContain("Check whether it completed");
    }

    [Fact]
    public async Task Idempotent_backend_replays_through_a_gateway_after_a_disconnect()
    {
        var gateway = await StartGatewayAsync(hasIdempotentBackend: true);
        var work = await DisconnectDuringWorkAsync(gateway);

        await work.ResumeAsync();

        (await gateway.PostAsync("/count", null, Key)).ShouldBe(new(200, "1", IsReplay: true));
        Warnings.CountEvent(BufferingDisabledEvent).ShouldBe(0);
    }

    [Fact]
    public async Task Stream_reaches_the_client_of_an_idempotent_gateway_before_it_completes()
    {
        var gateway = await StartGatewayAsync(hasIdempotentBackend: false);
        var lastLine = Writes.PauseNext();
        using var http = gateway.CreateClient(Key);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/lines");
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());

        (await reader.ReadLineAsync().WithTestTimeout()).ShouldBe("first");
        await lastLine.ResumeAsync();
        (await reader.ReadToEndAsync()).ShouldBe("last");
    }

    private async Task<PausedWrite> DisconnectDuringWorkAsync(WebApplication gateway)
    {
        var work = Writes.PauseNext();
        using var http = gateway.CreateClient(Key);
        var request = http.PostAsync("/count", null);
        await work.WaitUntilReachedAsync();
        http.CancelPendingRequests();
        await Should.ThrowAsync<OperationCanceledException>(() => request);
        return work;
    }

    private async Task<WebApplication> StartGatewayAsync(bool hasIdempotentBackend)
    {
        UsesLibrary = hasIdempotentBackend;
        var backend = await StartAsync(MapBackend);

        // The attributes have no effect in the instance that doesn't use the library.
        UsesLibrary = !hasIdempotentBackend;
        return await StartAsync(
            app => app.MapForwarder("/{**path}", backend.Urls.Single()).WithMetadata(new IdempotentAttribute()),
            builder => builder.Services.AddHttpForwarder());
    }

    private void MapBackend(WebApplication app)
    {
        app.MapPost("/empty", () => Results.NoContent());
        app.MapPost("/count", [Idempotent] async (CancellationToken ct) =>
        {
            await Writes.RunAsync(() => Task.FromResult(Interlocked.Increment(ref _runs)), ct);
            return _runs;
        });
        app.MapPost("/lines", async (HttpResponse response, CancellationToken ct) =>
        {
            await response.WriteAsync("first\n", ct);
            await Writes.RunAsync(() => response.WriteAsync("last", ct), ct);
        });
    }
}
