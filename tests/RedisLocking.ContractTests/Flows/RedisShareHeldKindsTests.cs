using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Redis]
public sealed class RedisShareHeldKindsTests(RedisFixture fixture) : ShareHeldKindsContract<RedisFixture>(fixture);
