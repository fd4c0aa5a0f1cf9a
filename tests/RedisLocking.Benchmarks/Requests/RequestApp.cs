using IdempotentAPI.Cache.DistributedCache.Extensions.DependencyInjection;
using IdempotentAPI.DistributedAccessLock.Abstractions;
using IdempotentAPI.Extensions.DependencyInjection;
using Medallion.Threading.Redis;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Requests;

/// <summary>An application on Kestrel whose endpoints differ only in what they ask of Redis. The answer is JSON, which is sent in chunks.</summary>
internal static class RequestApp
{
    /// <summary>The title of the endpoint that asks nothing.</summary>
    public const string Without = "without";

    public static readonly (string Path, string Title)[] Minimal =
    [
        ("locked", "[Locked]"), ("once", "[Idempotent]"), ("both", "both"),
        ("freely", Without), ("pinged", "with two PINGs"), ("by-raw", "with the raw commands"),
    ];

    public static readonly (string Path, string Title)[] Actions =
        [(nameof(ActionsController.Ours), "[Idempotent]"), (nameof(ActionsController.Peer), "IdempotentAPI"), (nameof(ActionsController.Bare), Without)];

    private static readonly IResult Answer = Results.Json("done");

    private static readonly TimeSpan KeepFor = TimeSpan.FromSeconds(10);

    public static async Task<WebApplication> StartAsync(RedisLockProvider locks, RedisClient redis, string keyPrefix)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<ILockProvider>(locks).AddSingleton(locks.Answers);
        builder.Services.AddEndpointLocking(idempotency: options => options.DefaultPolicy = new IdempotencyPolicy { KeepFor = KeepFor });
        builder.Services.AddControllers();
        AddPeer(builder.Services, redis, keyPrefix);
        var app = builder.Build();
        app.MapControllers();
        Map(app, redis, await RawLock.LoadAsync(redis), keyPrefix);
        await app.StartAsync();
        return app;
    }

    private static void AddPeer(IServiceCollection services, RedisClient redis, string keyPrefix)
    {
        services.AddIdempotentAPI(new IdempotentAPI.Core.IdempotencyOptions
        {
            HeaderKeyName = "Idempotency-Key",
            ExpiresInMilliseconds = KeepFor.TotalMilliseconds,
            DistributedLockTimeoutMilli = 2_000,
            DistributedCacheKeysPrefix = $"{keyPrefix}:peer:",
        });
        services.AddIdempotentAPIUsingDistributedCache();
        services.AddStackExchangeRedisCache(cache =>
        {
            // The peer gives an entry and its lock the same name.
            cache.InstanceName = $"{keyPrefix}:cache:";
            cache.ConnectionMultiplexerFactory = () => Task.FromResult<IConnectionMultiplexer>(redis.Connection);
        });
        services.AddSingleton<IDistributedAccessLockProvider>(new PeerAccessLocks(new RedisDistributedSynchronizationProvider(redis.Database)));
    }

    // All of the same shape: what is compared is the lock, not a placeholder of the route.
    private static void Map(WebApplication app, RedisClient redis, RawLock raw, string keyPrefix)
    {
        app.MapPost("/freely/{id}", () => Answer);
        app.MapPost("/pinged/{id}", async () =>
        {
            await redis.Database.PingAsync();
            await redis.Database.PingAsync();
            return Answer;
        });
        app.MapPost("/by-raw/{id}", async (string id) =>
        {
            var (key, leaseId) = ((RedisKey)$"{keyPrefix}:raw:{{request:{id}}}", raw.NextId());
            if (await raw.TryAcquireAsync(key, leaseId))
                await raw.ReleaseAsync(key, leaseId);
            return Answer;
        });
        app.MapPost("/locked/{id}", () => Answer).RequireLock("request:{id}");
        app.MapPost("/once/{id}", () => Answer).RequireIdempotency();
        app.MapPost("/both/{id}", () => Answer).RequireIdempotency().RequireLock("request:{id}");

        var uploadPolicy = new IdempotencyPolicy { KeepFor = KeepFor, MaxRequestBytes = 2 * Uploads.FileSize };
        app.MapPost(Uploads.PlainPath, (IFormFile file) => file.Length).DisableAntiforgery();
        app.MapPost(Uploads.IdempotentPath, (IFormFile file) => file.Length).DisableAntiforgery().RequireIdempotency(uploadPolicy);
    }
}
