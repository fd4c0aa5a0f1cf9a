namespace RedisLocking.TestSupport.Tiers;

/// <summary>The attributes with which a test class declares its tier, as in <c>[Tier.Unit]</c>. A method may declare a higher one.</summary>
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
