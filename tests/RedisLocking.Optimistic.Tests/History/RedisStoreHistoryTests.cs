using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

[Tier.Redis]
public sealed class RedisStoreHistoryTests(RedisStoreFixture fixture) : StoreHistoryContract<RedisStoreFixture>(fixture);
