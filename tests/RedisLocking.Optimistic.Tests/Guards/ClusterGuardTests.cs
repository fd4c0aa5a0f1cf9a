using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Guards;

[Tier.System]
public sealed class ClusterGuardTests(ClusterStoreFixture fixture) : GuardContract<ClusterStoreFixture>(fixture);
