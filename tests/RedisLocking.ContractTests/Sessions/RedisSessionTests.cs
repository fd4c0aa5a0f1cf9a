using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Sessions;

[Tier.Redis]
public sealed class RedisSessionTests(RedisFixture fixture) : SessionContract<RedisFixture>(fixture);
