using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Transactions;

[Tier.Unit]
public sealed class InMemoryTransactionTests(InMemoryStoreFixture fixture) : TransactionContract<InMemoryStoreFixture>(fixture);
