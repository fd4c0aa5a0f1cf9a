using Microsoft.Extensions.Options;

namespace RedisLocking.Configuration;

/// <summary>Makes the host fail to start if a lock option is invalid.</summary>
internal sealed class RedisLockOptionsValidator(string? registeredName) : IValidateOptions<RedisLockOptions>
{
    public ValidateOptionsResult Validate(string? optionsName, RedisLockOptions options)
    {
        if (!string.Equals(optionsName, registeredName, StringComparison.Ordinal))
            return ValidateOptionsResult.Skip;

        var errors = RedisLockOptionsRules.FindErrors(options);
        if (errors.Count == 0)
            return ValidateOptionsResult.Success;

        // Include the misread settings, because they often explain the error. For example, a TTL of "30" is parsed as 30 days, which is out of range.
        var qualifiedErrors = errors.Select(error => $"{nameof(RedisLockOptions)}.{error}");
        return ValidateOptionsResult.Fail([.. qualifiedErrors, .. options.SettingErrors]);
    }
}
