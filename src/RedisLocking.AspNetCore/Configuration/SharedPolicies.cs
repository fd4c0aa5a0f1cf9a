using Microsoft.Extensions.Options;

namespace RedisLocking.AspNetCore.Configuration;

/// <summary>Copies <see cref="LockingOptions.DefaultPolicy"/> to <see cref="LockPolicies"/>, which all adapters share.</summary>
internal sealed class SharedPolicies(IOptions<LockingOptions> options) : IConfigureOptions<LockPolicies>
{
    public void Configure(LockPolicies policies)
    {
        if (options.Value.DefaultPolicy is { } defaultPolicy)
            policies.Default = defaultPolicy;
    }
}
