namespace RedisLocking.Server.Stores;

/// <summary>Indicates where the locks are stored.</summary>
/// <param name="IsRedis">Whether the locks are in Redis. Otherwise they are in this process.</param>
internal sealed record StoreKind(bool IsRedis);
