using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.ReadWrite;

[Tier.Redis]
public sealed class RedisReadWriteTests(RedisFixture fixture) : ReadWriteContract<RedisFixture>(fixture);
