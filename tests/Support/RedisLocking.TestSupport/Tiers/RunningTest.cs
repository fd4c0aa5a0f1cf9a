using Xunit;

namespace RedisLocking.TestSupport.Tiers;

/// <summary>Enforces the tier of the current test. Code that starts a server or a process calls this class with the tier that it requires.</summary>
public static class RunningTest
{
    /// <summary>Gets the traits of the current test or class fixture, or null outside a test, such as in a benchmark.</summary>
    private static IReadOnlyDictionary<string, IReadOnlyCollection<string>>? Traits =>
        TestContext.Current.TestCase?.Traits ?? TestContext.Current.TestClass?.Traits;

    internal static bool IsNotForGarnet => Traits?.ContainsKey(NotOnGarnetAttribute.Trait) == true;

    /// <summary>Fails the test if its tier is lower than required.</summary>
    /// <param name="tier">The minimum tier.</param>
    /// <param name="action">The action that requires the tier, such as "starts a program".</param>
    public static void RequireTier(TestTier tier, string action)
    {
        if (!IsAtLeast(tier))
            throw new InvalidOperationException($"This test {action}, so its class or its method needs the attribute [Tier.{tier}].");
    }

    /// <summary>Determines whether the test has the specified tier or a higher one.</summary>
    public static bool IsAtLeast(TestTier tier)
    {
        // Code that runs outside a test isn't restricted.
        if (Traits is not { } traits)
            return true;

        return traits.TryGetValue(TierAttribute.Trait, out var declared) && declared.Any(name => Enum.Parse<TestTier>(name) >= tier);
    }
}
