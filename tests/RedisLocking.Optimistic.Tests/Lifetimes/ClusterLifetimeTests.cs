using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

[Tier.System]
public sealed class ClusterLifetimeTests(ClusterStoreFixture fixture) : LifetimeContract<ClusterStoreFixture>(fixture);
