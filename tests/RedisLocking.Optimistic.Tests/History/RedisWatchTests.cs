using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

[Tier.Redis]
public sealed class RedisWatchTests(RedisStoreFixture fixture) : WatchContract<RedisStoreFixture>(fixture);
