using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MinHolds;

[Tier.Unit]
public sealed class TestLocksMinHoldTests(TestLocksFixture fixture) : MinHoldContract<TestLocksFixture>(fixture);
