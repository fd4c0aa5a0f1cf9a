using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

public sealed class RedisFlowRulesTests(RedisFixture fixture) : FlowRulesContract<RedisFixture>(fixture);
