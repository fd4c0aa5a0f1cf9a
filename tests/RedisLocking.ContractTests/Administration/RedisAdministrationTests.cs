using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Administration;

[Tier.Redis]
public sealed class RedisAdministrationTests(RedisFixture fixture) : AdministrationContract<RedisFixture>(fixture);
