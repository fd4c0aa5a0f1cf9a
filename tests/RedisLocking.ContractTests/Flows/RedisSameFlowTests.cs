using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Redis]
public sealed class RedisSameFlowTests(RedisFixture fixture) : SameFlowContract<RedisFixture>(fixture);
