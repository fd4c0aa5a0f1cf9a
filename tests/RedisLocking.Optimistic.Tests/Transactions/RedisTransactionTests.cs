using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Transactions;

[Tier.Redis]
public sealed class RedisTransactionTests(RedisStoreFixture fixture) : TransactionContract<RedisStoreFixture>(fixture);
