using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Redis]
public sealed class RedisDeadlockKindsTests(RedisFixture fixture) : DeadlockKindsContract<RedisFixture>(fixture);
