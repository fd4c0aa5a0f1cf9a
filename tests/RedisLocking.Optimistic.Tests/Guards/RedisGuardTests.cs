using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Guards;

[Tier.Redis]
public sealed class RedisGuardTests(RedisStoreFixture fixture) : GuardContract<RedisStoreFixture>(fixture);
