using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MultiLocks;

[Tier.Unit]
public sealed class TestLocksAllOfKindsTests(TestLocksFixture fixture) : AllOfKindsContract<TestLocksFixture>(fixture);
