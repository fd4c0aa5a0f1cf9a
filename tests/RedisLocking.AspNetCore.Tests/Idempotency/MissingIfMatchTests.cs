using Microsoft.AspNetCore.Builder;
using RedisLocking.AspNetCore.Tests.Transactions;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

[Tier.Unit]
public sealed class MissingIfMatchTests
{
    [Theory]
    [InlineData(false, "plain")]
    [InlineData(true, "plain")]
    [InlineData(false, "fenced/1")]
    [InlineData(true, "fenced/1")]
    public async Task Request_that_received_428_runs_once_after_the_client_adds_the_header(bool atMostOnce, string path)
    {
        var runs = 0;
        await using var app = await FencedApp.StartAsync(app =>
        {
            var pages = app.MapGroup("").RequireIfMatch().RequireIdempotency(new IdempotencyPolicy { AtMostOnce = atMostOnce });
            pages.MapPost("plain", () => $"Run {++runs}");
            pages.MapPost("fenced/{id}", [Locked("page:{id}"), Fenced] (int id) => $"Run {++runs}");
        });

        (await app.Http.PostWithKeyAsync(path, content: null).GetStatusAsync()).ShouldBe(428);

        (await app.Http.PostWithKeyAsync(path, content: null, "If-Match: *").ReadTextAsync()).ShouldBe("Run 1");
        (await app.Http.PostWithKeyAsync(path, content: null, "If-Match: *").ReadTextAsync()).ShouldBe("Run 1");
    }
}
