using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class TestLocksSameFlowTests(TestLocksFixture fixture) : SameFlowContract<TestLocksFixture>(fixture);
