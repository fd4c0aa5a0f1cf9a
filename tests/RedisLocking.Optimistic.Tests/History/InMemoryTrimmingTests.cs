using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

[Tier.Unit]
public sealed class InMemoryTrimmingTests(InMemoryStoreFixture fixture) : TrimmingContract<InMemoryStoreFixture>(fixture);
