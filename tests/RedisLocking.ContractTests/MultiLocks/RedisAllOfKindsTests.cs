using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MultiLocks;

[Tier.Redis]
public sealed class RedisAllOfKindsTests(RedisFixture fixture) : AllOfKindsContract<RedisFixture>(fixture);
