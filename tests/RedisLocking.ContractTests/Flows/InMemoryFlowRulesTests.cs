using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class InMemoryFlowRulesTests(InMemoryFixture fixture) : FlowRulesContract<InMemoryFixture>(fixture);
