using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class InMemoryShareHeldTests(InMemoryFixture fixture) : ShareHeldContract<InMemoryFixture>(fixture);
