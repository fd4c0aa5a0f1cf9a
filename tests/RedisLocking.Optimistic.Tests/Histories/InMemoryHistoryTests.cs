using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Histories;

[Tier.Unit]
public sealed class InMemoryHistoryTests(InMemoryStoreFixture fixture) : HistoryContract<InMemoryStoreFixture>(fixture);
