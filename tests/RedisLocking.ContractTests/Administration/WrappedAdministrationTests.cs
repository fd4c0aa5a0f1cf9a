using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Administration;

[Tier.Unit]
public sealed class WrappedAdministrationTests(WrappedFixture fixture) : AdministrationContract<WrappedFixture>(fixture);
