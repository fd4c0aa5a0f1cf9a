using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Kinds;

[Tier.Unit]
public sealed class InMemoryOneNameOneKindTests(InMemoryFixture fixture) : OneNameOneKindContract<InMemoryFixture>(fixture);
