using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Semaphores;

[Tier.Unit]
public sealed class InMemorySemaphoreTests(InMemoryFixture fixture) : SemaphoreContract<InMemoryFixture>(fixture);
