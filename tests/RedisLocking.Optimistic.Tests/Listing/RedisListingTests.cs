using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Listing;

[Tier.Redis]
public sealed class RedisListingTests(RedisStoreFixture fixture) : ListingContract<RedisStoreFixture>(fixture);
