using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Semaphores;

[Tier.Unit]
public sealed class WrappedSemaphoreTests(WrappedFixture fixture) : SemaphoreContract<WrappedFixture>(fixture);
