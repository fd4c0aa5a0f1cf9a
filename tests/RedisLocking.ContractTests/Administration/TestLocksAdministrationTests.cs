using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Administration;

[Tier.Unit]
public sealed class TestLocksAdministrationTests(TestLocksFixture fixture) : AdministrationContract<TestLocksFixture>(fixture);
