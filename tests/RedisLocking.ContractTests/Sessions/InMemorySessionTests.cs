using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Sessions;

[Tier.Unit]
public sealed class InMemorySessionTests(InMemoryFixture fixture) : SessionContract<InMemoryFixture>(fixture);
