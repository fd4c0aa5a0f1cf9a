using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

[Tier.Unit]
public sealed class InMemoryShareHeldKindsTests(InMemoryFixture fixture) : ShareHeldKindsContract<InMemoryFixture>(fixture);
