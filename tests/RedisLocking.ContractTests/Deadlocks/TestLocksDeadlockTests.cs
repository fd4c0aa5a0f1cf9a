using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Unit]
public sealed class TestLocksDeadlockTests(TestLocksFixture fixture) : DeadlockContract<TestLocksFixture>(fixture);
