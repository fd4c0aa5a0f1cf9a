using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

[Tier.Unit]
public sealed class InMemoryStoreHistoryTests(InMemoryStoreFixture fixture) : StoreHistoryContract<InMemoryStoreFixture>(fixture);
