using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

public sealed class ClusterTrimmingTests(ClusterStoreFixture fixture) : TrimmingContract<ClusterStoreFixture>(fixture);
