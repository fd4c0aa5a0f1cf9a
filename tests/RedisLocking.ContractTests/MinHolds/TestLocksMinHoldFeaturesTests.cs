using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

public sealed class TestLocksMinHoldFeaturesTests(TestLocksFixture fixture) : MinHoldFeaturesContract<TestLocksFixture>(fixture);
