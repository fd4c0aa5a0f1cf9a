using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

public sealed class InMemoryDeadlockKindsTests(InMemoryFixture fixture) : DeadlockKindsContract<InMemoryFixture>(fixture);
