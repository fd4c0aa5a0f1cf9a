using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Redis]
public sealed class RedisDeadlockTests(RedisFixture fixture) : DeadlockContract<RedisFixture>(fixture);
