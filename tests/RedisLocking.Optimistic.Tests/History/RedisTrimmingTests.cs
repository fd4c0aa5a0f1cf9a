using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

public sealed class RedisTrimmingTests(RedisStoreFixture fixture) : TrimmingContract<RedisStoreFixture>(fixture);
