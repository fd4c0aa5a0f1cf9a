using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class TestLocksFlowRulesTests(TestLocksFixture fixture) : FlowRulesContract<TestLocksFixture>(fixture);
