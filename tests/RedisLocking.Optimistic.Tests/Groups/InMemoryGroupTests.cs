using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Groups;

[Tier.Unit]
public sealed class InMemoryGroupTests(InMemoryStoreFixture fixture) : GroupContract<InMemoryStoreFixture>(fixture);
