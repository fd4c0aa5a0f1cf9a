using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

public sealed class InMemoryDeadlockTests(InMemoryFixture fixture) : DeadlockContract<InMemoryFixture>(fixture);
