using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Groups;

[Tier.System]
public sealed class ClusterGroupTests(ClusterStoreFixture fixture) : GroupContract<ClusterStoreFixture>(fixture);
