using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

[Tier.Unit]
public sealed class InMemoryJobTests(InMemoryFixture fixture) : JobContract<InMemoryFixture>(fixture);
