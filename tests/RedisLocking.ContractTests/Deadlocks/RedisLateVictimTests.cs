using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

public sealed class RedisLateVictimTests(RedisFixture fixture) : LateVictimContract<RedisFixture>(fixture);
