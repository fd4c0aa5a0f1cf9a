using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Unit]
public sealed class TestLocksLateVictimTests(TestLocksFixture fixture) : LateVictimContract<TestLocksFixture>(fixture);
