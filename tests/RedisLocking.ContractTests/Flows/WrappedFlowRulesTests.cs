using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class WrappedFlowRulesTests(WrappedFixture fixture) : FlowRulesContract<WrappedFixture>(fixture);
