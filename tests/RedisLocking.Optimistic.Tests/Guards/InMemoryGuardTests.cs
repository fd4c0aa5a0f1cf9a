using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Guards;

[Tier.Unit]
public sealed class InMemoryGuardTests(InMemoryStoreFixture fixture) : GuardContract<InMemoryStoreFixture>(fixture);
