using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MultiLocks;

[Tier.Redis]
public sealed class RedisAllOfTests(RedisFixture fixture) : AllOfContract<RedisFixture>(fixture);
