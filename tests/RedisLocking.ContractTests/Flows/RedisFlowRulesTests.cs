using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Redis]
public sealed class RedisFlowRulesTests(RedisFixture fixture) : FlowRulesContract<RedisFixture>(fixture);
