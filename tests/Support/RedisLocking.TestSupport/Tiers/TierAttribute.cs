using Xunit.v3;

namespace RedisLocking.TestSupport.Tiers;

/// <summary>Sets the trait that test commands use to filter tests by tier.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public abstract class TierAttribute(TestTier tier) : Attribute, ITraitAttribute
{
    /// <summary>The name of the trait.</summary>
    public const string Trait = "Tier";

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Trait, tier.ToString())];
}
