namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>A model that changes its value, which only a look after binding can tell.</summary>
public sealed class LowerCase
{
    public string? Name { get; set => field = value?.ToLowerInvariant(); }
}
