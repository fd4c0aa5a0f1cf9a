using RedisLocking.ContractTests.Providers;

namespace RedisLocking.ContractTests.Kinds;

[Tier.Unit]
public sealed class WrappedOneNameOneKindTests(WrappedFixture fixture) : OneNameOneKindContract<WrappedFixture>(fixture);
