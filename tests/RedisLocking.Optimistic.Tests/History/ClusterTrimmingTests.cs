using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

[Tier.System]
public sealed class ClusterTrimmingTests(ClusterStoreFixture fixture) : TrimmingContract<ClusterStoreFixture>(fixture);
