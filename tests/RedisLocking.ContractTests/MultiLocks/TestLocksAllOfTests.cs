using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MultiLocks;

[Tier.Unit]
public sealed class TestLocksAllOfTests(TestLocksFixture fixture) : AllOfContract<TestLocksFixture>(fixture);
