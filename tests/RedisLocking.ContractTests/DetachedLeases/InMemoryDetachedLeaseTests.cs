using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.DetachedLeases;

[Tier.Unit]
public sealed class InMemoryDetachedLeaseTests(InMemoryFixture fixture) : DetachedLeaseContract<InMemoryFixture>(fixture);
