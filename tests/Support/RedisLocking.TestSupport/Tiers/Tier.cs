namespace RedisLocking.TestSupport.Tiers;

/// <summary>Contains the attributes that declare the tier of a test class, such as <c>[Tier.Unit]</c>. A method can declare a higher tier.</summary>
public static class Tier
{
    /// <inheritdoc cref="TestTier.Unit"/>
    public sealed class UnitAttribute() : TierAttribute(TestTier.Unit);

    /// <inheritdoc cref="TestTier.Redis"/>
    public sealed class RedisAttribute() : TierAttribute(TestTier.Redis);

    /// <inheritdoc cref="TestTier.System"/>
    public sealed class SystemAttribute() : TierAttribute(TestTier.System);

    /// <inheritdoc cref="TestTier.Campaign"/>
    public sealed class CampaignAttribute() : TierAttribute(TestTier.Campaign);
}
