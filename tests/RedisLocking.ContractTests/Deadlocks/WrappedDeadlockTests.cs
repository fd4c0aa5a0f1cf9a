using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Deadlocks;

[Tier.Unit]
public sealed class WrappedDeadlockTests(WrappedFixture fixture) : DeadlockContract<WrappedFixture>(fixture);
