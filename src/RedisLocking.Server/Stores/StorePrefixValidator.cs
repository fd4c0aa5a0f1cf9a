using Microsoft.Extensions.Options;
using RedisLocking.Optimistic;

namespace RedisLocking.Server.Stores;

/// <summary>Fails startup if a value and a lock with the same name would have the same Redis key.</summary>
internal sealed class StorePrefixValidator(IOptions<RedisLockOptions> locks) : IValidateOptions<RedisStoreOptions>
{
    public ValidateOptionsResult Validate(string? name, RedisStoreOptions options) => options.KeyPrefix == locks.Value.KeyPrefix
        ? ValidateOptionsResult.Fail($"Store:KeyPrefix and Redis:KeyPrefix are both '{options.KeyPrefix}'. Values and locks need different prefixes.")
        : ValidateOptionsResult.Success;
}
