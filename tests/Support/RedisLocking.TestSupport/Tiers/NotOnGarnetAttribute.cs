using Xunit.v3;

namespace RedisLocking.TestSupport.Tiers;

/// <summary>For tests of the tier Redis that use what Garnet lacks, such as <c>CONFIG</c>, <c>ACL</c> or the statistics of commands.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class NotOnGarnetAttribute : Attribute, ITraitAttribute
{
    internal const string Trait = "NotOn";

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Trait, "Garnet")];
}
