using Microsoft.Extensions.Options;

namespace RedisLocking.DependencyInjection;

/// <summary>Validates <see cref="InMemoryLockOptions"/>, so that the host fails to start if they are invalid.</summary>
internal sealed class InMemoryLockOptionsValidator : IValidateOptions<InMemoryLockOptions>
{
    public ValidateOptionsResult Validate(string? name, InMemoryLockOptions options) =>
        options.Validate() is { } error ? ValidateOptionsResult.Fail(error) : ValidateOptionsResult.Success;
}
