using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Applications;

/// <summary>Tests that <c>StoreAnswers</c> moves the stored responses of <c>[Idempotent]</c> from Redis to the database.</summary>
[Tier.System]
public sealed class ResponseStoreMigrationTests(Databases databases) : ShopTest(databases, Provider.Sqlite)
{
    private const int ResponseStoreRemovedEventId = 31;

    private readonly RecordedLog _log = new(LogLevel.Warning);
    private int _payments;

    [Fact]
    public async Task Response_stored_in_Redis_is_still_replayed_and_removing_the_database_store_logs_a_warning_until_it_is_restored()
    {
        await using var redis = await RedisServer.StartAsync();

        // Without fencing, the response is stored in Redis.
        await using (var before = await StartAsync(redis, hasFencing: false))
            (await PayAsync(before, "first")).ShouldBe("payment 1");

        // With fencing, that response is still replayed, and a new one is stored in the database.
        await using (var fenced = await StartAsync(redis, hasFencing: true))
        {
            (await PayAsync(fenced, "first")).ShouldBe("payment 1");
            (await PayAsync(fenced, "second")).ShouldBe("payment 2");
            (await PayAsync(fenced, "second")).ShouldBe("payment 2");
            await Eventually.BecomesTrueAsync(() => HasMarkerAsync(redis), "the application has written its marker");
        }

        _log.CountEvent(ResponseStoreRemovedEventId).ShouldBe(0);

        // Fencing is removed again, so the responses in the database can no longer be replayed.
        await using (await StartAsync(redis, hasFencing: false))
        {
            await Eventually.BecomesTrueAsync(() => _log.CountEvent(ResponseStoreRemovedEventId) == 1, "the warning is logged at startup");
            await Eventually.BecomesTrueAsync(async () => !await HasMarkerAsync(redis), "the application has expired the marker");
        }

        // The warning recommends the previous store. The startup check writes the marker last, so it can't log the warning after that.
        await using var restored = await StartAsync(redis, hasFencing: true);
        (await PayAsync(restored, "second")).ShouldBe("payment 2");
        await Eventually.BecomesTrueAsync(() => HasMarkerAsync(redis), "the application has written its marker again");
        _log.CountEvent(ResponseStoreRemovedEventId).ShouldBe(1);
    }

    // The marker is the only key with a TTL of months.
    private static async Task<bool> HasMarkerAsync(RedisServer redis)
    {
        var reply = await redis.CliAsync(
            "EVAL", "for _, key in ipairs(redis.call('KEYS', '*')) do if redis.call('TTL', key) > 1e7 then return 1 end end return 0", "0");
        return reply.Number == 1;
    }

    private static async Task<string> PayAsync(WebApplication app, string key)
    {
        using var http = new HttpClient { DefaultRequestHeaders = { { "Idempotency-Key", key } } };
        using var response = await http.PostAsync($"{app.Urls.Single()}/pay", content: null);
        return await response.Content.ReadAsStringAsync();
    }

    private async Task<WebApplication> StartAsync(RedisServer redis, bool hasFencing)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<ILoggerFactory>(_log).AddDbContext<ShopDb>(Database.Configure);
        builder.Configuration["ConnectionStrings:Redis"] = redis.ConnectionString;
        builder.AddRedisLocks(configure: options => options.OperationDeadline = TimeSpan.FromSeconds(30));
        if (hasFencing)
            builder.AddFence<ShopDb>(options => options.StoreAnswers = true);
        var app = builder.Build();
        app.MapPost("/pay", [Idempotent] () => $"payment {++_payments}");
        await app.StartAsync();
        return app;
    }
}
