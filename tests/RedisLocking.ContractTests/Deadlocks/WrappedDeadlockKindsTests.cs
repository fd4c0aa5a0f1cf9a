using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Unit]
public sealed class WrappedDeadlockKindsTests(WrappedFixture fixture) : DeadlockKindsContract<WrappedFixture>(fixture);
