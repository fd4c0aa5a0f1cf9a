using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Administration;

[Tier.Unit]
public sealed class InMemoryAdministrationTests(InMemoryFixture fixture) : AdministrationContract<InMemoryFixture>(fixture);
