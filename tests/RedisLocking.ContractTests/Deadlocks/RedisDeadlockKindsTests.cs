using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

public sealed class RedisDeadlockKindsTests(RedisFixture fixture) : DeadlockKindsContract<RedisFixture>(fixture);
