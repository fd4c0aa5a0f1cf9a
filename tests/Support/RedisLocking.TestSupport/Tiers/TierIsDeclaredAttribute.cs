using System.Reflection;
using Xunit.v3;

namespace RedisLocking.TestSupport.Tiers;

/// <summary>Fails each test of a class without a tier. Directory.Build.props puts it on every assembly of tests.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class TierIsDeclaredAttribute : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (!test.TestMethod.TestClass.Traits.ContainsKey(TierAttribute.Trait))
            throw new InvalidOperationException("A test class needs one of [Tier.Unit], [Tier.Redis], [Tier.System] and [Tier.Campaign].");
    }
}
