using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

[Tier.Unit]
public sealed class TestLocksMinHoldFeaturesTests(TestLocksFixture fixture) : MinHoldFeaturesContract<TestLocksFixture>(fixture);
