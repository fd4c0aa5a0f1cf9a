using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

[Tier.System]
public sealed class ClusterStoreHistoryTests(ClusterStoreFixture fixture) : StoreHistoryContract<ClusterStoreFixture>(fixture);
