using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

public sealed class RedisDeadlockTests(RedisFixture fixture) : DeadlockContract<RedisFixture>(fixture);
