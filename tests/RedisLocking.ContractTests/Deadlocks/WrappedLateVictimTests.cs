using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Unit]
public sealed class WrappedLateVictimTests(WrappedFixture fixture) : LateVictimContract<WrappedFixture>(fixture);
