using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.DetachedLeases;

[Tier.Redis]
public sealed class RedisDetachedLeaseTests(RedisFixture fixture) : DetachedLeaseContract<RedisFixture>(fixture);
