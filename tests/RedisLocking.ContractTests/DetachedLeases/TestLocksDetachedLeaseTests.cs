using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.DetachedLeases;

[Tier.Unit]
public sealed class TestLocksDetachedLeaseTests(TestLocksFixture fixture) : DetachedLeaseContract<TestLocksFixture>(fixture);
