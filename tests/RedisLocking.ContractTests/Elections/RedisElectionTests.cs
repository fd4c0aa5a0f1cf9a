using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Elections;

[Tier.Redis]
public sealed class RedisElectionTests(RedisFixture fixture) : ElectionContract<RedisFixture>(fixture);
