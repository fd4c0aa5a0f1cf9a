using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

public sealed class TestLocksFlowRulesTests(TestLocksFixture fixture) : FlowRulesContract<TestLocksFixture>(fixture);
