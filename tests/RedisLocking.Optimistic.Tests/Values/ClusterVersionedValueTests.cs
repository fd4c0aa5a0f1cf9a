using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Values;

[Tier.System]
public sealed class ClusterVersionedValueTests(ClusterStoreFixture fixture) : VersionedValueContract<ClusterStoreFixture>(fixture);
