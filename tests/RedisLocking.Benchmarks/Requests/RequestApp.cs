using IdempotentAPI.Cache.DistributedCache.Extensions.DependencyInjection;
using IdempotentAPI.DistributedAccessLock.Abstractions;
using IdempotentAPI.Extensions.DependencyInjection;
using Medallion.Threading.Redis;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Harness;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Requests;

/// <summary>Hosts a Kestrel application whose compared endpoints differ only in their Redis calls. Responses are JSON with chunked encoding.</summary>
internal static class RequestApp
{
    /// <summary>The title of the endpoint that doesn't call Redis.</summary>
    public const string BaselineTitle = "without";

    public static readonly (string Path, string Title)[] MinimalApis =
    [
        ("locked", "[Locked]"), ("once", "[Idempotent]"), ("both", "both"),
        ("freely", BaselineTitle), ("pinged", "with two PINGs"), ("by-raw", "with the raw commands"), ("by-peer", "with DistributedLock"),
    ];

    public static readonly (string Path, string Title)[] Actions =
        [(nameof(ActionsController.Ours), "[Idempotent]"), (nameof(ActionsController.Peer), "IdempotentAPI"), (nameof(ActionsController.Bare), BaselineTitle)];

    private static readonly IResult DoneResult = Results.Json("done");

    private static readonly TimeSpan KeepFor = TimeSpan.FromSeconds(10);

    public static async Task<WebApplication> StartAsync(RedisClient redis, string keyPrefix)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<IConnectionMultiplexer>(redis.Connection);
        builder.AddRedisLocks(connectionName: null, options =>
        {
            options.KeyPrefix = keyPrefix;
            options.OperationDeadline = RedisClient.Deadline;
        });
        builder.Services.Configure<IdempotencyOptions>(options => options.DefaultPolicy = options.DefaultPolicy with { KeepFor = KeepFor });
        builder.Services.AddControllers();
        AddIdempotentApiBaseline(builder.Services, redis, keyPrefix);
        var app = builder.Build();
        app.MapControllers();
        MapEndpoints(app, redis, await RawLock.LoadAsync(redis), keyPrefix);
        await app.StartAsync();
        return app;
    }

    private static void AddIdempotentApiBaseline(IServiceCollection services, RedisClient redis, string keyPrefix)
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
            // IdempotentAPI uses the same name for a cache entry and its lock, so the cache needs a separate prefix.
            cache.InstanceName = $"{keyPrefix}:cache:";
            cache.ConnectionMultiplexerFactory = () => Task.FromResult<IConnectionMultiplexer>(redis.Connection);
        });
        services.AddSingleton<IDistributedAccessLockProvider>(new PeerAccessLocks(new RedisDistributedSynchronizationProvider(redis.Database)));
    }

    // Except for the uploads, each endpoint has one route parameter, so that routing doesn't affect the comparison.
    private static void MapEndpoints(WebApplication app, RedisClient redis, RawLock raw, string keyPrefix)
    {
        app.MapPost("/freely/{id}", () => DoneResult);
        app.MapPost("/pinged/{id}", async () =>
        {
            await redis.Database.PingAsync();
            await redis.Database.PingAsync();
            return DoneResult;
        });
        app.MapPost("/by-raw/{id}", async (string id) =>
        {
            RedisKey key = $"{keyPrefix}:raw:{{request:{id}}}";
            var leaseId = raw.NextId();
            if (await raw.TryAcquireAsync(key, leaseId))
                await raw.ReleaseAsync(key, leaseId);
            return DoneResult;
        });
        app.MapPost("/by-peer/{id}", async (string id) =>
        {
            await using var handle = await new RedisDistributedLock($"{keyPrefix}:distributedlock:{{request:{id}}}", redis.Database).TryAcquireAsync();
            return DoneResult;
        });
        app.MapPost("/locked/{id}", () => DoneResult).RequireLock("request:{id}");
        app.MapPost("/once/{id}", () => DoneResult).RequireIdempotency();
        app.MapPost("/both/{id}", () => DoneResult).RequireIdempotency().RequireLock("request:{id}");

        var uploadPolicy = new IdempotencyPolicy { KeepFor = KeepFor, MaxRequestBytes = 2 * Uploads.FileSize };
        MapUploads(app);
        MapUploads(app.MapGroup(Uploads.IdempotentPrefix).RequireIdempotency(uploadPolicy));
    }

    private static void MapUploads(IEndpointRouteBuilder routes)
    {
        routes.MapPost(Uploads.FilePath, (IFormFile file) => file.Length).DisableAntiforgery();
        routes.MapPost(Uploads.JsonPath, (Stream body) => body.CopyToAsync(Stream.Null));
    }
}
