using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

[Tier.System]
public sealed class ClusterLeaseLifetimeTests(ClusterStoreFixture fixture) : LeaseLifetimeContract<ClusterStoreFixture>(fixture);
