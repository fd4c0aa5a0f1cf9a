using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

public sealed class TestLocksDeadlockTests(TestLocksFixture fixture) : DeadlockContract<TestLocksFixture>(fixture);
