using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class TestLocksShareHeldKindsTests(TestLocksFixture fixture) : ShareHeldKindsContract<TestLocksFixture>(fixture);
