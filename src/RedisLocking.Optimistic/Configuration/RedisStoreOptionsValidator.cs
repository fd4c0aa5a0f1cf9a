using Microsoft.Extensions.Options;

namespace RedisLocking.Optimistic.Configuration;

/// <summary>Makes the host fail to start if a store option is invalid.</summary>
internal sealed class RedisStoreOptionsValidator : IValidateOptions<RedisStoreOptions>
{
    public ValidateOptionsResult Validate(string? name, RedisStoreOptions options)
    {
        var errors = RedisStoreOptionsRules.FindErrors(options);
        if (errors.Count == 0)
            return ValidateOptionsResult.Success;

        // Include the misread settings, because they often explain the error.
        return ValidateOptionsResult.Fail([.. errors.Select(error => $"{nameof(RedisStoreOptions)}.{error}"), .. options.SettingErrors]);
    }
}
