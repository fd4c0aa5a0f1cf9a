using Microsoft.Extensions.Options;

namespace RedisLocking.Configuration;

/// <summary>Makes the host fail to start if a lock option is invalid.</summary>
internal sealed class RedisLockOptionsValidator(string? name) : IValidateOptions<RedisLockOptions>
{
    public ValidateOptionsResult Validate(string? optionsName, RedisLockOptions options)
    {
        if (!string.Equals(optionsName, name, StringComparison.Ordinal))
            return ValidateOptionsResult.Skip;

        var errors = RedisLockOptionsRules.FindErrors(options);
        if (errors.Count == 0)
            return ValidateOptionsResult.Success;

        // The warnings won't be logged, and they often explain the error, as for a TTL of 30 that was read as 30 days.
        return ValidateOptionsResult.Fail([.. errors.Select(error => $"{nameof(RedisLockOptions)}.{error}"), .. options.SettingWarnings]);
    }
}
