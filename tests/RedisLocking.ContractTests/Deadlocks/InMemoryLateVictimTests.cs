using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

public sealed class InMemoryLateVictimTests(InMemoryFixture fixture) : LateVictimContract<InMemoryFixture>(fixture);
