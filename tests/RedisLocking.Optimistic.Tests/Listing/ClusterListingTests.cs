using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Listing;

[Tier.System]
public sealed class ClusterListingTests(ClusterStoreFixture fixture) : ListingContract<ClusterStoreFixture>(fixture);
