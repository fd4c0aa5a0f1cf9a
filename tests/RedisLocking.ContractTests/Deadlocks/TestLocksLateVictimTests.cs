using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

public sealed class TestLocksLateVictimTests(TestLocksFixture fixture) : LateVictimContract<TestLocksFixture>(fixture);
