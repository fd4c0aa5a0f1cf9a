using Xunit;

namespace RedisLocking.TestSupport.Tiers;

/// <summary>Keeps declarations true. Whatever starts a server or a process says here which tier that takes.</summary>
public static class RunningTest
{
    /// <summary>Null outside of a test and of its class's fixtures, as in the benchmarks.</summary>
    private static IReadOnlyDictionary<string, IReadOnlyCollection<string>>? Traits =>
        TestContext.Current.TestCase?.Traits ?? TestContext.Current.TestClass?.Traits;

    internal static bool IsNotForGarnet => Traits?.ContainsKey(NotOnGarnetAttribute.Trait) == true;

    /// <summary>Fails the test if its tier is lower.</summary>
    /// <param name="tier">The least tier.</param>
    /// <param name="action">The rest of the sentence "This test …".</param>
    public static void Needs(TestTier tier, string action)
    {
        if (!IsAtLeast(tier))
            throw new InvalidOperationException($"This test {action}, so its class or its method needs the attribute [Tier.{tier}].");
    }

    internal static bool IsAtLeast(TestTier tier) =>
        Traits is not { } traits || (traits.TryGetValue(TierAttribute.Trait, out var declared) && declared.Any(one => Enum.Parse<TestTier>(one) >= tier));
}
