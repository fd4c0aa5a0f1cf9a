using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Unit]
public sealed class InMemoryLateVictimTests(InMemoryFixture fixture) : LateVictimContract<InMemoryFixture>(fixture);
