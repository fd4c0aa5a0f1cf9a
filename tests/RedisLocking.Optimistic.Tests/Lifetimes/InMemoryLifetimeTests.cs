using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

[Tier.Unit]
public sealed class InMemoryLifetimeTests(InMemoryStoreFixture fixture) : LifetimeContract<InMemoryStoreFixture>(fixture);
