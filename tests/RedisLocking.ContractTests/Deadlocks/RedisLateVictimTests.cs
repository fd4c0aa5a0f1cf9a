using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Redis]
public sealed class RedisLateVictimTests(RedisFixture fixture) : LateVictimContract<RedisFixture>(fixture);
