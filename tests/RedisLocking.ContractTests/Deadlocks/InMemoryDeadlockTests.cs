using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Unit]
public sealed class InMemoryDeadlockTests(InMemoryFixture fixture) : DeadlockContract<InMemoryFixture>(fixture);
