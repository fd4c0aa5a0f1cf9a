using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

[Tier.Unit]
public sealed class WrappedMinHoldFeaturesTests(WrappedFixture fixture) : MinHoldFeaturesContract<WrappedFixture>(fixture);
