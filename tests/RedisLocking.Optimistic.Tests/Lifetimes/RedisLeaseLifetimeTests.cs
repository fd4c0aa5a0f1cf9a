using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

[Tier.Redis]
public sealed class RedisLeaseLifetimeTests(RedisStoreFixture fixture) : LeaseLifetimeContract<RedisStoreFixture>(fixture);
