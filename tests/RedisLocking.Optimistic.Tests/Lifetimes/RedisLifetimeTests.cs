using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

[Tier.Redis]
public sealed class RedisLifetimeTests(RedisStoreFixture fixture) : LifetimeContract<RedisStoreFixture>(fixture);
