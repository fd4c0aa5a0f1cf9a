using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Mutexes;

[Tier.Unit]
public sealed class TestLocksMutexTests(TestLocksFixture fixture) : MutexContract<TestLocksFixture>(fixture);
