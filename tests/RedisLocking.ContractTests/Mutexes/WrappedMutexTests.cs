using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Mutexes;

[Tier.Unit]
public sealed class WrappedMutexTests(WrappedFixture fixture) : MutexContract<WrappedFixture>(fixture);
