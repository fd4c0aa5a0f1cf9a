using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Unit]
public sealed class TestLocksDeadlockKindsTests(TestLocksFixture fixture) : DeadlockKindsContract<TestLocksFixture>(fixture);
