using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class TestLocksShareHeldTests(TestLocksFixture fixture) : ShareHeldContract<TestLocksFixture>(fixture);
