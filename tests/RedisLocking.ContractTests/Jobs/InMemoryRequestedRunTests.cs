using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

[Tier.Unit]
public sealed class InMemoryRequestedRunTests(InMemoryFixture fixture) : RequestedRunContract<InMemoryFixture>(fixture);
