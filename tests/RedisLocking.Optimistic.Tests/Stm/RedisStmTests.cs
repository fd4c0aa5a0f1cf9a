using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Stm;

[Tier.Redis]
public sealed class RedisStmTests(RedisStoreFixture fixture) : StmContract<RedisStoreFixture>(fixture);
