using Xunit.v3;

namespace RedisLocking.TestSupport.Tiers;

/// <summary>
/// Marks slow System or Campaign tests that a change rarely affects. <c>tests/run.sh ci</c> excludes them, and <c>tests/run.sh full</c> runs them in
/// its <c>extended</c> stage. The other commands ignore this attribute, and CI always runs the Unit and Redis tiers.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class ExtendedAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Suite", "Extended")];
}
