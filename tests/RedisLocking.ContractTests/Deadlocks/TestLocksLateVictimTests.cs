using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.System]
public sealed class TestLocksLateVictimTests(TestLocksFixture fixture) : LateVictimContract<TestLocksFixture>(fixture);
