using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Listing;

[Tier.Unit]
public sealed class InMemoryListingTests(InMemoryStoreFixture fixture) : ListingContract<InMemoryStoreFixture>(fixture);
