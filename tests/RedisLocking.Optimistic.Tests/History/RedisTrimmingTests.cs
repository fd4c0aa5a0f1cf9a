using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

[Tier.Redis]
public sealed class RedisTrimmingTests(RedisStoreFixture fixture) : TrimmingContract<RedisStoreFixture>(fixture);
