namespace RedisLocking.Tests;

/// <summary>Provides handoff windows for tests. By default, Redis expires a handoff after one real second, even if the test's clock is frozen.</summary>
internal static class HandoffWindows
{
    public const int ExtendedMilliseconds = 60_000;

    /// <summary>The longest window that a provider accepts in a handoff message.</summary>
    public static readonly TimeSpan Extended = TimeSpan.FromMilliseconds(ExtendedMilliseconds);

    /// <summary>Gets <see cref="Extended"/> in the quick tiers, and null in the tiers that test the default window in real time.</summary>
    public static TimeSpan? OverrideForCurrentTier => RunningTest.IsAtLeast(TestTier.System) ? null : Extended;

    public static void UseExtended(RedisLockOptions options) => options.HandoffWindowOverride = Extended;
}
