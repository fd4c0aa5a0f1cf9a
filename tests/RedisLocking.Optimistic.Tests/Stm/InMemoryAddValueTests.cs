using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Stm;

[Tier.Unit]
public sealed class InMemoryAddValueTests(InMemoryStoreFixture fixture) : AddValueContract<InMemoryStoreFixture>(fixture);
