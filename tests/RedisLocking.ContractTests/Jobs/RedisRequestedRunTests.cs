using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Jobs;

[Tier.Redis]
public sealed class RedisRequestedRunTests(RedisFixture fixture) : RequestedRunContract<RedisFixture>(fixture);
