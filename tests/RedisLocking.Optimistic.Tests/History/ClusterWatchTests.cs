using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

[Tier.System]
public sealed class ClusterWatchTests(ClusterStoreFixture fixture) : WatchContract<ClusterStoreFixture>(fixture);
