using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MultiLocks;

[Tier.Unit]
public sealed class InMemoryAllOfTests(InMemoryFixture fixture) : AllOfContract<InMemoryFixture>(fixture);
