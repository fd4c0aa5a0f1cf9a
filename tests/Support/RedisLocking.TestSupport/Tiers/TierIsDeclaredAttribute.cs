using System.Reflection;
using Xunit.v3;

namespace RedisLocking.TestSupport.Tiers;

/// <summary>Fails every test whose class has no tier. Directory.Build.props applies this attribute to every test assembly.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class TierIsDeclaredAttribute : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (!test.TestMethod.TestClass.Traits.ContainsKey(TierAttribute.Trait))
            throw new InvalidOperationException("A test class needs one of [Tier.Unit], [Tier.Redis], [Tier.System] and [Tier.Campaign].");
    }
}
