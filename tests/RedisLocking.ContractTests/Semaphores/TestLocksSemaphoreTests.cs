using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Semaphores;

[Tier.Unit]
public sealed class TestLocksSemaphoreTests(TestLocksFixture fixture) : SemaphoreContract<TestLocksFixture>(fixture);
