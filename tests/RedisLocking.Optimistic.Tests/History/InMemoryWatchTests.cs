using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

[Tier.Unit]
public sealed class InMemoryWatchTests(InMemoryStoreFixture fixture) : WatchContract<InMemoryStoreFixture>(fixture);
