using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Flows;

public sealed class InMemoryShareHeldTests(InMemoryFixture fixture) : ShareHeldContract<InMemoryFixture>(fixture);
