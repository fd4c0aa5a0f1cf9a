using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.DetachedLeases;

[Tier.Unit]
public sealed class WrappedDetachedLeaseTests(WrappedFixture fixture) : DetachedLeaseContract<WrappedFixture>(fixture);
