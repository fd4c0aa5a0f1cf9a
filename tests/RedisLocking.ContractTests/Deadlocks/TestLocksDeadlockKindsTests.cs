using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

public sealed class TestLocksDeadlockKindsTests(TestLocksFixture fixture) : DeadlockKindsContract<TestLocksFixture>(fixture);
