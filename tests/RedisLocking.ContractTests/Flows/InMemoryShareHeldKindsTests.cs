using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

public sealed class InMemoryShareHeldKindsTests(InMemoryFixture fixture) : ShareHeldKindsContract<InMemoryFixture>(fixture);
