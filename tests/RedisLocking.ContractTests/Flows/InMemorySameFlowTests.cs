using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class InMemorySameFlowTests(InMemoryFixture fixture) : SameFlowContract<InMemoryFixture>(fixture);
