using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Elections;

[Tier.Unit]
public sealed class InMemoryElectionTests(InMemoryFixture fixture) : ElectionContract<InMemoryFixture>(fixture);
