using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

public sealed class InMemoryJobTests(InMemoryFixture fixture) : JobContract<InMemoryFixture>(fixture);
