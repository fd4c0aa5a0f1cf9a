namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>A model that changes its value in a setter, so the final value is known only after model binding.</summary>
public sealed class LowerCaseModel
{
    public string? Name { get; set => field = value?.ToLowerInvariant(); }
}
