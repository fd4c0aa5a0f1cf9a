using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Unit]
public sealed class InMemoryDeadlockKindsTests(InMemoryFixture fixture) : DeadlockKindsContract<InMemoryFixture>(fixture);
