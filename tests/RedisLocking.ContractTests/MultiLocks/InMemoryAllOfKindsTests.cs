using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.MultiLocks;

[Tier.Unit]
public sealed class InMemoryAllOfKindsTests(InMemoryFixture fixture) : AllOfKindsContract<InMemoryFixture>(fixture);
