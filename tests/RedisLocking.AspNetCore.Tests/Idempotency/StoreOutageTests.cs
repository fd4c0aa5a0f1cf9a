using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests idempotent endpoints while Redis is unavailable.</summary>
[Tier.System]
public sealed class StoreOutageTests
{
    private int _runs;

    [Fact]
    public async Task Request_returns_503_or_proceeds_during_a_store_outage_according_to_its_policy()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var app = await StartAsync(redis);

        // Store a response while Redis is available.
        (await app.Http.PostAsync("closed", ["a"]).ReadTextAsync()).ShouldBe("Run 1");

        redis.Pause();
        using var closed = await app.Http.PostAsync("closed", ["a"]).WithTestTimeout();
        (await app.Http.PostAsync("open", ["a"]).ReadTextAsync().WithTestTimeout()).ShouldBe("Run 2");
        redis.Resume();

        await closed.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        (await app.Http.PostAsync("closed", ["a"]).ReadTextAsync()).ShouldBe("Run 1");
    }

    [Fact]
    public async Task Response_that_cannot_be_stored_is_still_sent_and_the_failure_is_logged()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var app = await StartAsync(redis);

        // The handler pauses Redis, so its response can't be stored.
        (await app.Http.PostAsync("stops", ["a"]).ReadTextAsync().WithTestTimeout()).ShouldBe("Run 1");
        await Eventually.BecomesTrueAsync(() => app.Logs.Lines.Any(line => line.Id == LogEventIds.ResponseNotStored), "the last attempt has failed");
        redis.Resume();

        app.Logs.Lines.ShouldContain(line => line.Id == LogEventIds.ResponseNotStored && line.Text.Contains("could not be stored", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Store_contains_neither_the_key_nor_the_response_in_plaintext()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var app = await StartAsync(redis);

        (await app.Http.PostAsync("closed", ["s3cret-key"], "s3cret-body").ReadTextAsync()).ShouldBe("Run 1");

        // A request has two records: a shared one and an endpoint-scoped one.
        var keys = (await redis.CliAsync("KEYS", "*:answer")).Texts;
        keys.Count.ShouldBe(2);
        foreach (var key in keys)
        {
            var stored = $"{key} {await redis.CliAsync("HGETALL", key!)}";
            stored.ShouldContain("request");
            stored.ShouldNotContain("s3cret");
            stored.ShouldNotContain("Run 1");
        }
    }

    private Task<TestApp> StartAsync(RedisServer redis) => IdempotentApp.StartAsync(
        app =>
        {
            app.MapPost("/closed", Run).RequireIdempotency();
            app.MapPost("/open", Run).RequireIdempotency(new IdempotencyPolicy { WhenUnavailable = WhenUnavailable.Proceed });
            app.MapPost("/stops", () =>
            {
                redis.Pause();
                return Run();
            }).RequireIdempotency();
        },
        services: services => services.RemoveAll<IAnswerStore>().AddRedisLocksOn(redis.ConnectionString, operationDeadline: TimeSpan.FromSeconds(8)));

    private string Run() => $"Run {++_runs}";
}
