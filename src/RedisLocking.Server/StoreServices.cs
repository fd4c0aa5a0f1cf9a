using Microsoft.Extensions.Options;
using RedisLocking.Configuration;
using RedisLocking.DependencyInjection;
using RedisLocking.Optimistic;
using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Reserve;
using RedisLocking.Server.Status;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server;

/// <summary>Registers the store of the locks and values: Redis, or this process.</summary>
internal static class StoreServices
{
    private const string Section = "Redis";
    private const string Values = "Store";

    // A write may wait for the reading that is under way, for its own, and for the writes before it.
    private const int DeadlinesForAdmission = 3;

    public static void AddStore(this IHostApplicationBuilder builder)
    {
        var redis = builder.Configuration.GetSection(Section);
        var connection = Unquoted(redis[nameof(RedisLockOptions.ConnectionString)] is { Length: > 0 } own ? own : builder.Configuration[ConnectionString.ConfigurationKey]);
        var isRedis = !string.IsNullOrEmpty(connection);
        var passwordFile = TextOf(redis[nameof(RedisLockOptions.PasswordFile)]);
        if (passwordFile is not null && !isRedis)
            throw OwnSettings.Wrong([$"{Section}:{nameof(RedisLockOptions.PasswordFile)} is set, but {Section}:{nameof(RedisLockOptions.ConnectionString)} is not. Without it, the locks would be in this process."]);

        var services = builder.Services;
        if (TextOf(builder.Configuration[MemoryLimit.Name]) is { } limit)
            services.AddReserve(limit, isRedis);
        services.AddSingleton(new StoreKind(isRedis));
        if (isRedis)
        {
            services.AddRedisLocking(redis);
            services.PostConfigure<RedisLockOptions>(locks => (locks.ConnectionString, locks.PasswordFile) = (connection, passwordFile));
            services.AddSingleton(provider => StartConnector.Track(provider, ActivatorUtilities.CreateInstance<StoreConnection>(provider)));
            StartConnector.Add<StoreConnection>(services, key: null);
            services.AddSingleton<RedisMemory>();
            services.AddSingleton<RedisMonitor>();
            services.AddHostedService(provider => provider.GetRequiredService<RedisMonitor>());
            services.AddSingleton<RedisReplicas>();
            services.AddSingleton<IReplicas>(provider => provider.GetRequiredService<RedisReplicas>());
            services.AddHostedService(provider => provider.GetRequiredService<RedisReplicas>());
            services.AddSingleton<IIdempotencyRecords, RedisIdempotencyRecords>();
            services.AddRedisOptimisticStore(builder.Configuration.GetSection(Values));
            services.PostConfigure<RedisStoreOptions>(values =>
            {
                // The password of the locks' server must not be sent to another one.
                values.PasswordFile = TextOf(values.PasswordFile) ?? (values.ConnectionString is null ? passwordFile : null);
                values.ConnectionString ??= connection;
            });
            services.AddSingleton<IValidateOptions<RedisStoreOptions>, StorePrefixValidator>();
        }
        else
        {
            services.AddInMemoryLocking();
            services.AddInMemoryOptimisticStore();
            services.AddSingleton<IReplicas, NoReplicas>();
            services.AddSingleton<IIdempotencyRecords, InMemoryIdempotencyRecords>();
        }
    }

    private static void AddReserve(this IServiceCollection services, string text, bool isRedis)
    {
        var limit = MemoryLimit.Parse(text) ?? throw OwnSettings.Wrong([$"{MemoryLimit.Name} must be {MemoryLimit.Form}; it is '{text}'."]);
        if (!isRedis)
            throw OwnSettings.Wrong([$"{MemoryLimit.Name} is set, but {Section}:{nameof(RedisLockOptions.ConnectionString)} is not. It limits only the memory of Redis."]);
        services.AddSingleton(limit);
        services.AddSingleton(provider => new LockReserve(
            limit,
            provider.GetRequiredService<RedisMemory>().ReadAsync,
            DeadlinesForAdmission * provider.GetRequiredService<IOptions<RedisLockOptions>>().Value.OperationDeadline,
            provider.GetRequiredService<TimeProvider>()));
    }

    /// <summary>An empty variable counts as not set.</summary>
    private static string? TextOf(string? text) => Unquoted(text) is { } value && !string.IsNullOrWhiteSpace(value) ? value : null;

    /// <summary>Removes the quotes around a value in a file of variables, which Docker passes on.</summary>
    private static string? Unquoted(string? text) =>
        text?.Trim() is [var first and ('"' or '\''), .., var last] trimmed && first == last ? trimmed[1..^1] : text;
}
