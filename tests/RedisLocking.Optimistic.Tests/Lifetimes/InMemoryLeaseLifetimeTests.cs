using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

[Tier.Unit]
public sealed class InMemoryLeaseLifetimeTests(InMemoryStoreFixture fixture) : LeaseLifetimeContract<InMemoryStoreFixture>(fixture);
