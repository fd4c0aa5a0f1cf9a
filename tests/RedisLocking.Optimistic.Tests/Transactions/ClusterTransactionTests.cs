using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Transactions;

[Tier.System]
public sealed class ClusterTransactionTests(ClusterStoreFixture fixture) : TransactionContract<ClusterStoreFixture>(fixture);
