using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

public sealed class InMemoryFlowRulesTests(InMemoryFixture fixture) : FlowRulesContract<InMemoryFixture>(fixture);
