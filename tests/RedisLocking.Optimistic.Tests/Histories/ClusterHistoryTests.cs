using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Histories;

[Tier.System]
public sealed class ClusterHistoryTests(ClusterStoreFixture fixture) : HistoryContract<ClusterStoreFixture>(fixture);
