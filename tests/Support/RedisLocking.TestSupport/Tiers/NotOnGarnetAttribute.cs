using Xunit.v3;

namespace RedisLocking.TestSupport.Tiers;

/// <summary>Marks Redis-tier tests that use features that Garnet lacks, such as <c>CONFIG</c>, <c>ACL</c>, or command statistics.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class NotOnGarnetAttribute : Attribute, ITraitAttribute
{
    internal const string Trait = "NotOn";

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Trait, "Garnet")];
}
