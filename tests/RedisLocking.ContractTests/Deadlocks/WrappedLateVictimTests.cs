using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.System]
public sealed class WrappedLateVictimTests(WrappedFixture fixture) : LateVictimContract<WrappedFixture>(fixture);
