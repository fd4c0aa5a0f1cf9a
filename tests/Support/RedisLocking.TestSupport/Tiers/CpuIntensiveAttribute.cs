using Xunit.v3;

namespace RedisLocking.TestSupport.Tiers;

/// <summary>
/// Marks tests that are in the System tier only because they take much CPU time. They don't require Linux or other programs, so the <c>wine</c>
/// command runs them in addition to the quick tiers.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class CpuIntensiveAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Cost", "CpuIntensive")];
}
