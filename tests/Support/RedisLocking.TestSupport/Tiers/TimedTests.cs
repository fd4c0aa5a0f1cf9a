using System.Runtime.CompilerServices;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

namespace RedisLocking.TestSupport.Tiers;

/// <summary>
/// Marks a contract test that requires time to pass. In-memory implementations advance a fake clock. Redis requires real time, so the test runs in
/// the System tier for Redis.
/// </summary>
[XunitTestCaseDiscoverer(typeof(Discoverer))]
[AttributeUsage(AttributeTargets.Method)]
public sealed class TimedFactAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
    : FactAttribute(sourceFilePath, sourceLineNumber)
{
    public sealed class Discoverer() : TimedDiscoverer(new FactDiscoverer());
}

/// <summary>The equivalent of <see cref="TimedFactAttribute"/> for a theory.</summary>
[XunitTestCaseDiscoverer(typeof(Discoverer))]
[AttributeUsage(AttributeTargets.Method)]
public sealed class TimedTheoryAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
    : TheoryAttribute(sourceFilePath, sourceLineNumber)
{
    public sealed class Discoverer() : TimedDiscoverer(new TheoryDiscoverer());
}

/// <summary>Promotes test cases from the Redis tier to the System tier.</summary>
public abstract class TimedDiscoverer(IXunitTestCaseDiscoverer inner) : IXunitTestCaseDiscoverer
{
    public async ValueTask<IReadOnlyCollection<IXunitTestCase>> Discover(
        ITestFrameworkDiscoveryOptions discoveryOptions, IXunitTestMethod testMethod, IFactAttribute factAttribute)
    {
        var cases = await inner.Discover(discoveryOptions, testMethod, factAttribute);
        foreach (var testCase in cases.OfType<XunitTestCase>())
        {
            if (testCase.Traits.TryGetValue(TierAttribute.Trait, out var tiers) && tiers.Contains(nameof(TestTier.Redis)))
                tiers.Add(nameof(TestTier.System));
        }

        return cases;
    }
}
