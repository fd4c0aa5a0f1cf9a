using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Mutexes;

[Tier.Unit]
public sealed class InMemoryMutexTests(InMemoryFixture fixture) : MutexContract<InMemoryFixture>(fixture);
