using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Redis]
public sealed class RedisShareHeldTests(RedisFixture fixture) : ShareHeldContract<RedisFixture>(fixture);
